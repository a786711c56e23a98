#!/bin/bash
#
# The steps of lilyq-tools(7) change entries under Terraform and Kubernetes without a loss.
# The broker is real. `terraform` and `kubectl` are stand-ins; tool_stand_ins.py says why.

. "${BASH_SOURCE[0]%/*}/lib.sh"

mkdir bin
ln -s "$lilyq" bin/lilyq
for tool in terraform kubectl; do
    printf '#!/bin/bash\nexec /usr/bin/python3 %q %s "$@"\n' "$here/tool_stand_ins.py" "$tool" \
        >"bin/$tool"
    chmod +x "bin/$tool"
    [[ -x bin/$tool ]] || bail_out "a real $tool could run in place of its stand-in"
done
PATH=$tmp/bin:$PATH
python_test broker/tool_changes.py
