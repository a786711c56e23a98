#include "model/topology.h"

#include "json/write.h"

static json_t *pack_value(const struct lq_argument *argument)
{
    switch (argument->type) {
    case LQ_LONGSTR:
        return lq_json_string(argument->text);
    case LQ_BOOL:
        return json_boolean(argument->number != 0);
    case LQ_INT64:
    case LQ_INT32:
        break;
    }
    return json_integer(argument->number);
}

json_t *lq_arguments_json(const struct lq_argument *arguments, size_t count)
{
    json_t *object = json_object();

    for (size_t i = 0; i < count; ++i) {
        object =
            lq_json_with(object, arguments[i].key, pack_value(&arguments[i]));
    }
    return object;
}

void lq_json_argument(struct lq_json *json, const struct lq_argument *argument)
{
    lq_json_value(json, argument->key, pack_value(argument));
}
