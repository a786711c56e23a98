/*
 * The texts of an INI file that have quotes or a '#' comment. These are taken
 * off, unless a comment accepts LQ044 for the key. That comment may come later
 * in the file, so a text is settled only when the whole file is read.
 */
#ifndef LQ_CONFIG_INI_TEXTS_H
#define LQ_CONFIG_INI_TEXTS_H

#include "plan/entries/load.h"

/* A line whose value has two readings. */
struct lq_ini_text {
    const struct lq_key *key;
    unsigned line;
    const char *literal; /* as it is written */
    const char *plain;   /* without quotes and comment */
    bool is_quoted;
    struct lq_broker_settings *broker; /* NULL: the key is an entry's */
    bool has_warning[2]; /* of the plain and the literal reading */
};

/* The texts of one file, and where its entries and comments begin. */
struct lq_ini_texts {
    const char *file;
    struct lq_array items; /* struct lq_ini_text, in the order of their lines */
    size_t first_entry;    /* in the config */
    size_t first_remark;
    struct lq_array *unclear; /* the config's `unclear_texts` */
};

/*
 * Stores a value in `broker`, or if that is NULL, in `entry`. Returns what is
 * wrong with the value, or NULL.
 */
const char *lq_ini_store(const struct lq_key *key, const char *text,
                         struct lq_broker_settings *broker,
                         struct lq_entry *entry, struct lq_arena *arena);

/*
 * Stores the right reading of each text, once the entries have inherited their
 * defaults. Reports the readings that are not valid.
 */
void lq_ini_texts_settle(const struct lq_ini_texts *texts,
                         const struct lq_config *config,
                         struct lq_diags *diags);

#endif
