#!/bin/bash
#
# `make html` renders the whole manual, and the Markdown in man is that of the guides.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

command -v mandoc >/dev/null || skip_all 'mandoc is not installed'
unset MAKEFLAGS MAKELEVEL MFLAGS MAKEOVERRIDES

# Prints each link of the site in $1 that leads to no file or to no anchor.
dead_links() {
    (cd "$1" && awk '
        FNR == 1 { exists[FILENAME] }
        {
            for (rest = $0; match(rest, / (id|href)="[^"]*"/); ) {
                split(substr(rest, RSTART, RLENGTH), part, "\"")
                rest = substr(rest, RSTART + RLENGTH)
                if (part[1] == " id=")
                    exists[FILENAME "#" part[2]]
                else if (part[2] !~ /^(https?|mailto):/)
                    linked[(part[2] ~ /^#/ ? FILENAME : "") part[2]] = FILENAME
            }
        }
        END { for (to in linked) if (!(to in exists)) print linked[to] " links to " to }' [a-z]*)
}

# The words of HTML on standard input, one a line.
words() {
    tr '\n' ' ' | sed 's/<[^>]*>/ /g' | tr -s ' ' '\n'
}

# --- the manual ------------------------------------------------------------------

run make -C "$root" html BUILD="$tmp/first"
exits 0 'make html succeeds'
is "$(ls first)" html 'and builds nothing else'
site=first/html

for file in "$root"/man/*.[1357]; do
    page=${file##*/}
    ok "$page is in the index" grep -qF "<dt><a href=\"$page.html\">" $site/index.html
    ok 'and leads back to it' grep -qF 'href="index.html"' "$site/$page.html"
    is "$(sed '1,/^<main>/d; /<\/main>/,$d' "$site/$page.html" | words | cksum)" \
        "$(mandoc -Thtml "$file" | sed '1,/^<\/section>/d; /^<table class="foot"/,$d' |
            words | cksum)" 'and has all of its text'
done
is "$(grep -oE '^<dt><a href="[^"]*' $site/index.html | cut -d '"' -f 2 | head -4 | xargs)" \
    'lilyq.ini.5.html lilyq-plan.1.html lilyq-apply.1.html lilyq-diff.1.html' \
    'the index begins with the pages of the main job'
is "$(dead_links $site)" '' 'every link and anchor resolves'
is "$(grep -oE '<a class="Xr">(lib)?lilyq[^<]*' $site/*.html)" '' \
    "every reference to one of lilyq's pages is a link"
ok 'a long page has a table of contents' grep -q 'class="contents"' $site/lilyq-guide.7.html

run make -C "$root" html BUILD="$tmp/second"
ok 'a second run gives the same bytes' diff -r first second

# --- a new page ------------------------------------------------------------------

cat >lilyq-new.7 <<'END'
.Dd January 1, 2026
.Dt LILYQ-NEW 7
.Os lilyq
.Sh NAME
.Nm lilyq-new
.Nd this & that
.Sh DESCRIPTION
See
.Xr lilyq-init 1 ,
.Xr sh 1
and
.Sx A PART .
Read
.Dq Sx A PART ,
and
.Dq Its end
in
.Xr lilyq-old 7 .
.Sh A PART
.Bl -enum
.It
Type
.Ql a*b
or
.Ic sync Fl -live :
.Bd -literal
- <a> & \e \(dq*b*\(dq

  `c`
.Ed
.Bl -tag -width Ds
.It Fl v Ar N
Text.
.El
.El
.Bl -column a b
.It Sy key Ta Sy value
.It Li a|b Ta c
.El
END
run "$root/.mk/html" new lilyq-init:lilyq "$root/man/lilyq.1" lilyq-new.7
exits 0 'a new page is rendered'
has "$(sed -n '/>Topics</,/<\/dl>/p' new/index.html)" \
    $'lilyq-new(7)</a></dt>\n<dd>this &amp; that</dd>' 'and described in its part of the index'
html=$(<new/lilyq-new.7.html)
has "$html" 'href="lilyq.1.html">lilyq-init(1)' 'an alias links to its page'
has "$html" '<a class="Xr">sh(1)' 'a foreign page is no link'
hasnt "$html" 'class="contents"' 'a short page has no table of contents'
echo '<a href="gone.html"></a> <a href="#GONE"></a>' >>new/lilyq-new.7.html
is "$(dead_links new | grep -ci gone)" 2 'dead links would be noticed'

# --- Markdown --------------------------------------------------------------------

run "$root/.mk/html-markdown" lilyq-new.7 lilyq-old.7:old.md
is "$(sed '1d; /^$/d' "$out_file")" '# lilyq-new: this & that
See lilyq-init(1), sh(1) and [A PART](#a-part). Read "[A PART](#a-part)", and '\
'"[Its end](old.md#its-end)" in [lilyq-old(7)](old.md).
## A PART
1. Type `a*b` or `sync --live`:
   ```
   - <a> & \ "*b*"
     `c`
   ```
   - **`-v` *N***: Text.
| **key** | **value** |
| --- | --- |
| `a\|b` | c |' 'Markdown has links, nested lists, code and tables'

mkdir man
run make -C "$root" markdown MARKDOWN_DIR="$tmp/man"
exits 0 'make markdown succeeds'
is "$(cd man && echo *)" "$(cd "$root/man" && echo *.md)" 'and writes each Markdown file of man'
for file in man/*; do
    same "$root/$file" "$file" "$file is current: else run 'make markdown'"
done

# Prints each link of the files that leads to no Markdown file among them, or to no heading.
dead_markdown_links() {
    awk '
        FNR == 1 { exists[FILENAME]; directory = FILENAME; sub(/[^\/]*$/, "", directory) }
        /^ *```/ { code = !code }
        !code && sub(/^#+ /, "") {
            anchor = tolower($0)
            gsub(/[^a-z0-9_ -]/, "", anchor)
            gsub(/ /, "-", anchor)
            exists[FILENAME "#" anchor]
        }
        {
            for (rest = $0; match(rest, /\]\([^)]*\)/); rest = substr(rest, RSTART + RLENGTH)) {
                to = substr(rest, RSTART + 2, RLENGTH - 3)
                to = (to ~ /^#/ ? FILENAME : directory) to
                if (to ~ /^man\/.*\.md/)
                    linked[to] = FILENAME
            }
        }
        END { for (to in linked) if (!(to in exists)) print linked[to] " links to " to }' "$@"
}

cp "$root/README.md" .
is "$(dead_markdown_links README.md man/*)" '' 'every link to a guide or its heading resolves'
echo '[a](man/gone.md) [b](man/README.md#gone)' >>README.md
is "$(dead_markdown_links README.md man/* | grep -c gone)" 2 'dead links would be noticed there too'

/usr/bin/python3 -c 'import markdown_it' 2>/dev/null || {
    skip 'the Markdown renders as the guides do' 'python3-markdown-it is not installed'
    done_testing
}
cat >render.py <<'END'
import html
import pathlib
import re
import sys

from markdown_it import MarkdownIt

markdown, page = (pathlib.Path(name).read_text("utf-8") for name in sys.argv[1:])
rendered = MarkdownIt().enable("table").render(markdown)
pathlib.Path("rendered").write_text(rendered, "utf-8")


def save(name, blocks):
    texts = (html.unescape(re.sub("<[^>]*>", "", block)).strip("\n") for block in blocks)
    pathlib.Path(name).write_text("\n=====\n".join(texts).replace("\xa0", " "), "utf-8")


save("blocks", re.findall("<pre>(.*?)</pre>", rendered, re.S))
save("displays", [block or re.sub(r"\s+", " ", line) for block, line in re.findall(
    '<pre>(.*?)</pre>|<div class="Bd Bd-indent"><code class="Li">(.*?)</code></div>', page, re.S)])
END
for file in man/*; do
    page=$(sed -n '1s,.* man/\([^ ]*\) .*,\1,p' "$file")
    /usr/bin/python3 render.py "$file" "$site/$page.html" || bail_out "$file does not render"
    ok "$page has displays" test -s displays
    same blocks displays "the code blocks of $file are those displays"
    is "$(grep -c '<h1>' rendered)" 1 'there is one title'
    is "$(sed '1d; /<pre>/,/<\/pre>/d' rendered |
        grep -E '@(list|item|cell|body|end)|&amp;#|\*\*|`')" '' 'no markup shows in the text'
done

done_testing
