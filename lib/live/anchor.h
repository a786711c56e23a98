/*
 * An anchor is a binding of an auto-delete exchange to itself. It keeps the
 * exchange once its last subscriber is unbound. A reading leaves it out.
 */
#ifndef LQ_LIVE_ANCHOR_H
#define LQ_LIVE_ANCHOR_H

/* The routing key that marks an anchor, and the name of its argument. */
#define LQ_ANCHOR_KEY "lilyq.anchor"

#endif
