# Succeeds if the input is the JSON of another program than RabbitMQ. It goes by the
# keys and their depth, so that it also recognises definitions with a syntax error.

BEGIN {
    RS = "\""
    own_key = "^(queues|exchanges|vhosts|rabbit(mq)?_version|global_parameters|topic_permissions)$"
    own_member = "^(vhost|auto_delete|destination_type|apply-to|password_hash)$"
    # Other programs have lists of these names too, so a member must confirm them.
    shared_key = "^(bindings|policies|users|permissions|parameters)$"
    shared_member = "^(destination|pattern|definition|password|tags|configure|component)$"
}

in_string {
    text = $0
    in_string = match($0, /\\+$/) && RLENGTH % 2
    next
}

/^[ \t\r\n]*:/ {
    has_key = 1
    if (depth == 1) top_key = text
    if (text ~ own_key || text ~ shared_key) has_known_key = 1
    if (depth == 1 && text ~ own_key) is_related = 1
    if (depth == 3 && top_key != "" && text ~ own_member) is_related = 1
    if (depth == 3 && top_key ~ shared_key && text ~ shared_member) is_related = 1
}

# After a missing quote, the keys lie between the strings.
$0 ~ own_key { is_related = 1 }

{
    opened = gsub(/[[{]/, "")
    containers += opened
    depth += opened - gsub(/[]}]/, "")
    in_string = 1
}

END {
    is_broken = depth != 0 || !containers || !in_string
    exit is_related || (is_broken && (has_known_key || !has_key))
}
