#include "target.h"

static bool has(const struct target_sources *sources, enum target_source source,
                enum target_part part)
{
    return (sources->parts[source] & (unsigned)part) != 0;
}

/* The source of the highest rank, down to `last`, that has a part. */
static enum target_source first_with(const struct target_sources *sources,
                                     enum target_part part,
                                     enum target_source last)
{
    for (enum target_source source = SOURCE_OPTION; source <= last; ++source) {
        if (has(sources, source, part)) {
            return source;
        }
    }
    return SOURCE_NONE;
}

static enum target_source
choose_management(const struct target_sources *sources,
                  const struct target_choice *choice)
{
    const bool in_section = choice->section_matches &&
                            has(sources, SOURCE_SECTION, PART_MANAGEMENT);

    if (has(sources, SOURCE_OPTION, PART_MANAGEMENT)) {
        return SOURCE_OPTION;
    }
    if (in_section && sources->names_environment &&
        choice->url != SOURCE_VARIABLE) {
        return SOURCE_SECTION;
    }
    if (has(sources, SOURCE_VARIABLE, PART_MANAGEMENT) &&
        choice->url != SOURCE_OPTION) {
        return SOURCE_VARIABLE;
    }
    return in_section ? SOURCE_SECTION : SOURCE_NONE;
}

static bool is_mixed(const struct target_sources *sources,
                     const struct target_choice *choice)
{
    if (choice->url == SOURCE_NONE || choice->management == SOURCE_NONE) {
        return false;
    }
    return choice->management == SOURCE_SECTION
               ? !has(sources, SOURCE_SECTION, PART_URL) ||
                     sources->section_is_split
               : choice->management != choice->url;
}

struct target_choice target_choose(const struct target_sources *sources)
{
    struct target_choice choice = {
        .url = first_with(sources, PART_URL, SOURCE_APPLICATION)};
    const bool counts = choice.url == SOURCE_NONE ||
                        choice.url == SOURCE_SECTION ||
                        choice.url == SOURCE_LILY;
    const enum target_source last = counts ? SOURCE_SECTION : SOURCE_VARIABLE;

    choice.section_counts = counts;
    choice.section_matches = counts || !sources->names_other_broker;
    choice.management = choose_management(sources, &choice);
    choice.mixed = is_mixed(sources, &choice);
    choice.username = first_with(sources, PART_USERNAME, last);
    choice.password = first_with(sources, PART_PASSWORD, last);
    return choice;
}

unsigned target_must_agree(const struct target_sources *sources,
                           const struct target_choice *choice)
{
    unsigned parts = 0;

    if (!sources->names_environment || choice->url == SOURCE_OPTION) {
        return 0;
    }
    if (choice->url == SOURCE_VARIABLE &&
        (has(sources, SOURCE_SECTION, PART_URL) ||
         has(sources, SOURCE_SECTION, PART_VHOST))) {
        parts |= PART_URL;
    }
    /* an environment that gives the run both URLs leaves the variable unused */
    if (choice->url == SOURCE_SECTION || choice->management == SOURCE_OPTION) {
        return parts;
    }
    if (has(sources, SOURCE_VARIABLE, PART_MANAGEMENT) &&
        has(sources, SOURCE_SECTION, PART_MANAGEMENT)) {
        parts |= PART_MANAGEMENT;
    }
    return parts;
}

enum lilyq_broker_check target_check(const struct target_choice *choice,
                                     enum target_use use, bool same_host)
{
    const bool is_typed = choice->management == SOURCE_OPTION;

    if (choice->url == SOURCE_NONE || choice->management == SOURCE_NONE ||
        use == USE_SESSION) {
        return LILYQ_CHECK_NONE;
    }
    /* one of two variables is easily left over from another broker */
    if (use == USE_POLICIES) {
        return choice->mixed || choice->management == SOURCE_VARIABLE
                   ? LILYQ_CHECK_NAME
                   : LILYQ_CHECK_TRY;
    }
    if (!choice->mixed) {
        return is_typed && use != USE_SCRATCH ? LILYQ_CHECK_NONE
                                              : LILYQ_CHECK_TRY;
    }
    if (use != USE_READ) {
        return LILYQ_CHECK_NAME;
    }
    return is_typed || same_host ? LILYQ_CHECK_WARN : LILYQ_CHECK_NO_OTHER_NAME;
}
