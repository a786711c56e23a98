#include "abbreviation.h"

#include "core/base/text.h"

#include <string.h>

static const struct {
    const char *command;
    const char *shortest;
    const char *option;
} kept[] = {
    {"alerts", "o", "output"},
    {"apply", "c", "connect-timeout"},
    {"apply", "dr", "dry-run"},
    {"apply", "e", "env"},
    {"apply", "f", "fail-when-blocked"},
    {"apply", "fo", "force-owner"},
    {"apply", "no-c", "no-color"},
    {"apply", "no-p", "no-preflight"},
    {"apply", "o", "output"},
    {"apply", "pr", "priority"},
    {"apply", "w", "wait"},
    {"diff", "a", "against"},
    {"diff", "c", "connect-timeout"},
    {"diff", "d", "definitions"},
    {"diff", "f", "fail-on"},
    {"diff", "n", "no-color"},
    {"diff", "o", "output"},
    {"diff", "ow", "owns-vhost"},
    {"diff", "pr", "priority"},
    {"diff", "w", "wait"},
    {"dlq discard", "d", "dry-run"},
    {"dlq discard", "h", "help"},
    {"dlq discard", "o", "output"},
    {"dlq discard", "p", "password-file"},
    {"dlq export", "d", "dlq"},
    {"dlq export", "h", "help"},
    {"dlq export", "o", "output-file"},
    {"dlq export", "p", "password-file"},
    {"dlq list", "a", "answer-timeout"},
    {"dlq list", "o", "output"},
    {"dlq list", "p", "password-file"},
    {"dlq replay", "ca", "canary"},
    {"dlq replay", "d", "dry-run"},
    {"dlq replay", "h", "help"},
    {"dlq replay", "no-c", "no-color"},
    {"dlq replay", "o", "output"},
    {"dlq replay", "p", "password-file"},
    {"dlq replay", "se", "set-header"},
    {"dlq restore", "d", "dry-run"},
    {"dlq restore", "p", "password-file"},
    {"dlq show", "d", "dlq"},
    {"dlq show", "h", "help"},
    {"dlq show", "o", "output"},
    {"dlq show", "p", "password-file"},
    {"explain", "e", "event-id"},
    {"import", "p", "password-file"},
    {"lint", "a", "answer-timeout"},
    {"lint", "c", "connect-timeout"},
    {"lint", "f", "fail-on"},
    {"lint", "n", "no-color"},
    {"lint", "o", "output"},
    {"lint", "p", "password-file"},
    {"lint", "pr", "priority"},
    {"migrate", "a", "answer-timeout"},
    {"migrate", "con", "connect-timeout"},
    {"migrate", "e", "env"},
    {"migrate", "f", "from-vhost"},
    {"migrate", "h", "help"},
    {"migrate", "no-c", "no-color"},
    {"migrate", "p", "password-file"},
    {"migrate", "r", "rename"},
    {"permissions", "o", "output"},
    {"plan", "f", "from-vhost"},
    {"plan", "i", "input"},
    {"plan", "o", "output"},
    {"prune", "f", "from-vhost"},
    {"prune", "ma", "management-url"},
    {"prune", "o", "output"},
    {"prune", "ow", "owns-vhost"},
    {"prune", "p", "password-file"},
    {"prune", "r", "retire"},
    {"prune", "w", "wait"},
    {"rehearse", "pr", "priority"},
    {"sync", "f", "from-vhost"},
    {"sync", "fo", "force-owner"},
    {"sync", "h", "help"},
    {"sync", "ow", "owns-vhost"},
    {"sync", "r", "rename"},
};

size_t abbreviation_length(const char *command, const char *option)
{
    for (size_t i = 0; i < LQ_COUNT_OF(kept); ++i) {
        if (lq_str_equal(kept[i].option, option) &&
            lq_str_equal(kept[i].command, command)) {
            return strlen(kept[i].shortest);
        }
    }
    return strlen(option);
}
