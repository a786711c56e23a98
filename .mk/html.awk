# Makes a site of mandoc's HTML fragments; .mk/html sets from, to, pages and aliases.
# The table of contents is made here, because mandoc 1.14.6 nests sections wrongly
# with -Otoc.

function read_file(path,    line, text) {
    while ((getline line <path) > 0)
        text = text line "\n"
    close(path)
    return text
}

# Finds a pattern, and splits the text into `before`, `found` and `after`.
function find(text, pattern) {
    if (!match(text, pattern))
        return 0
    before = substr(text, 1, RSTART - 1)
    found = substr(text, RSTART, RLENGTH)
    after = substr(text, RSTART + RLENGTH)
    return 1
}

function plain(html) {
    gsub(/<[^>]*>/, "", html)
    gsub(/[ \n]+/, " ", html)
    return html
}

function attribute(tag, name) {
    sub(".*[ \n]" name "=\"", "", tag)
    sub(/".*/, "", tag)
    return tag
}

# "lilyq-sync(1)" for "lilyq-sync.1"
function title(page) {
    return substr(page, 1, length(page) - 2) "(" substr(page, length(page)) ")"
}

# An alias leads to its page, and a page of another project is no link.
function resolve_links(text,    done, wanted) {
    while (find(text, "<a class=\"Xr\"[ \n]+href=\"[^\"]*\"")) {
        wanted = attribute(found, "href")
        sub(/\.html$/, "", wanted)
        done = done before "<a class=\"Xr\"" \
            (wanted in target ? " href=\"" target[wanted] ".html\"" : "")
        text = after
    }
    return done text
}

# Makes sections h2 and subsections h3, and sets `contents` and `headings`.
function rank_headings(text,    done, tag, level, nested) {
    contents = ""
    headings = 0
    while (find(text, "<h[1-6] class=\"S[hs]\"[^>]*>")) {
        done = done before
        tag = found
        level = tag ~ /class="Sh"/ ? 2 : 3
        find(after, "</h[1-6]>")
        done = done "<h" level substr(tag, 4) before "</h" level ">"
        text = after

        if (level == 3)
            contents = contents (nested ? "</li>\n" : "\n<ul>\n")
        else if (headings)
            contents = contents (nested ? "</li>\n</ul>\n" : "") "</li>\n"
        contents = contents "<li><a href=\"#" attribute(tag, "id") "\">" plain(before) "</a>"
        nested = level == 3
        headings++
    }
    contents = "<ul>\n" contents (nested ? "</li>\n</ul>\n" : "") "</li>\n</ul>\n"
    return done text
}

function write_page(name, heading, summary, body,    path, home) {
    path = to "/" name ".html"
    home = name == "index" ? "" : "<a href=\"index.html\">lilyq manual</a>"
    print "<!DOCTYPE html>\n<html lang=\"en-GB\">\n<head>\n<meta charset=\"utf-8\">" >path
    print "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">" >path
    print "<title>" heading ": " summary "</title>" >path
    print "<link rel=\"stylesheet\" href=\"manual.css\">\n</head>\n<body>" >path
    print "<header>\n" (home ? "<nav>" home "</nav>\n" : "") "<h1>" heading "</h1>" >path
    print "<p>" summary "</p>\n</header>\n" body >path
    print "<footer>" home " <span>" edition "</span></footer>\n</body>\n</html>" >path
    close(path)
}

function convert(page,    text, body) {
    text = read_file(from "/" page)
    if (find(text, "class=\"foot-os\">[^<]*"))
        edition = plain("<" found)
    # The header takes the place of NAME, which is the first section.
    if (!find(text, "<span class=\"Nd\">") || !find(after, "</section>\n")) {
        print ".mk/html: " page " has no description (.Nd)" | "cat >&2"
        exit 1
    }
    description[page] = plain(before)
    sub(/ $/, "", description[page])
    text = after
    while (find(text, "</section>\n")) {
        body = body before found
        text = after
    }

    body = rank_headings(resolve_links(body))
    if (headings >= MANY_HEADINGS || length(plain(body)) >= MANY_CHARACTERS)
        contents = "<nav class=\"contents\" aria-label=\"Contents\">\n" contents "</nav>\n"
    else
        contents = ""
    write_page(page, title(page), description[page], contents "<main>\n" body "</main>")
}

# The lines of the index for a page, unless an earlier part has that page.
function index_item(page) {
    if (!(page in description) || page in listed)
        return ""
    listed[page]
    return "<dt><a href=\"" page ".html\">" title(page) "</a></dt>\n<dd>" \
        description[page] (page in also ? " <small>also " also[page] "</small>" : "") "</dd>\n"
}

function index_part(heading, items) {
    return "<h2>" heading "</h2>\n<dl class=\"pages\">\n" items "</dl>\n"
}

# A part of the index, with the pages of a list in the order of that list.
function named(heading, list,    i, names, size, items) {
    size = split(list, names, " ")
    for (i = 1; i <= size; i++)
        items = items index_item(names[i])
    return index_part(heading, items)
}

# A part of the index, with the pages that match.
function group(heading, pattern,    i, items) {
    for (i = 1; i <= count; i++)
        if (page_at[i] ~ pattern)
            items = items index_item(page_at[i])
    return index_part(heading, items)
}

BEGIN {
    # Either gives a page a table of contents.
    MANY_HEADINGS = 8
    MANY_CHARACTERS = 4000

    count = split(pages, page_at, " ")
    for (i = 1; i <= count; i++)
        target[page_at[i]] = page_at[i]
    for (i = split(aliases, alias_at, " "); i > 0; i--) {
        split(alias_at[i], pair, ":")
        page = target[pair[1] ".1"] = pair[2] ".1"
        others = page in also ? ", " also[page] : ""
        also[page] = title(pair[1] ".1") others
    }

    for (i = 1; i <= count; i++)
        convert(page_at[i])
    write_page("index", "lilyq manual", description["lilyq.1"], "<main>\n" \
        named("The main job", "lilyq.ini.5 lilyq-plan.1 lilyq-apply.1 lilyq-diff.1") \
        named("Overview and further tasks", "lilyq.1 lilyq-guide.7 lilyq-lily.7 " \
            "lilyq-deploy.7 lilyq-incident.7 lilyq-definitions.5") \
        group("Other commands", "1$") group("Topics", "[57]$") group("Library", "3$") "</main>")
}
