/*
 * Which broker is meant: a pure function from what each source says to one
 * target. lilyq-connection(7) states the same rules for users.
 */
#ifndef CLI_TARGET_H
#define CLI_TARGET_H

#include "lilyq.h"

#include <stdbool.h>

/* The sources of a URL, by rank. */
enum target_source {
    SOURCE_NONE,
    SOURCE_OPTION,
    SOURCE_VARIABLE,    /* LILYQ_URL, LILYQ_MANAGEMENT_URL */
    SOURCE_SECTION,     /* [broker] with the named environment */
    SOURCE_LILY,        /* lily.toml with its variables */
    SOURCE_APPLICATION, /* RABBITMQ_URL, AMQP_URL */
    SOURCE_COUNT
};

/* The parts of a target, as bits. */
enum target_part {
    PART_URL = 1,
    PART_MANAGEMENT = 2,
    PART_VHOST = 4,
    PART_USERNAME = 8,
    PART_PASSWORD = 16
};

/* What the sources say. */
struct target_sources {
    unsigned parts[SOURCE_COUNT]; /* that each one has: enum target_part */
    /* The files name another broker than '--url' or LILYQ_URL does. */
    bool names_other_broker;
    bool names_environment;
    /* The two URLs of the section may not be written for each other. */
    bool section_is_split;
};

/* Where each part comes from. SOURCE_NONE: from the URL, or there is none. */
struct target_choice {
    enum target_source url;
    enum target_source management;
    enum target_source username;
    enum target_source password;
    bool section_counts;  /* its vhost and login are meant for this URL */
    bool section_matches; /* its management URL and proxy are */
    bool mixed;           /* the two URLs were not written for each other */
};

/* Chooses the source of every part but the vhost, which depends on the URL. */
struct target_choice target_choose(const struct target_sources *sources);

/*
 * Which variables of lilyq must lead to the place that a named environment
 * says: the bits PART_URL, for its URL or vhost, and PART_MANAGEMENT.
 */
unsigned target_must_agree(const struct target_sources *sources,
                           const struct target_choice *choice);

/* What a command does with its target. */
enum target_use {
    USE_SESSION, /* always connects, and checks that connection or its lock */
    USE_READ,
    USE_DECLARE,  /* writes over AMQP, if anything is missing */
    USE_POLICIES, /* the same, and over HTTP */
    USE_SCRATCH   /* writes to a virtual host of its own */
};

/*
 * The evidence needed that both URLs are one broker. `same_host`: they name
 * the same remote host.
 */
enum lilyq_broker_check target_check(const struct target_choice *choice,
                                     enum target_use use, bool same_host);

#endif
