/* Lets a receiver accept the commands that a sender repeats after a gap on the line (ITU-T T.30, 5.4.2).
 *
 * spandsp 0.0.6 ends the fax in four such cases, and has no setting for them. This file corrects its private state,
 * with the numbers of its t30.c.
 */
#include "fax.h"

#include <stdint.h>

#define SPANDSP_EXPOSE_INTERNAL_STRUCTURES
#include <spandsp.h>
#include <spandsp/version.h>

_Static_assert(SPANDSP_RELEASE_DATE == 20110122, "the numbers in this file are those of spandsp 0.0.6");

/* The values of `state`, `phase` and `timer_t2_t4_is`. */
enum { AWAITS_TRAINING = 7, REJECTED_TRAINING = 9, AFTER_ECM_BLOCK = 13, CONFIRMED_ECM_BLOCK = 14 };
enum { AWAITS_SETTINGS = 3, AWAITS_PAGE_END = 9 };
enum { TIMER_T2 = 1, TIMER_T2B = 4, TIMER_T4 = 6, TIMER_T4B = 8 };

enum { T2_MS = 7000, T4_MS = 3450 };

void accept_repeat(t30_state_t *t30, int type)
{
    /* The training was not recognised, so the sender has had no response. */
    if (type == T30_DCS && t30->state == AWAITS_TRAINING)
        t30->state = REJECTED_TRAINING;
    /* The sender has missed the last page's confirmation. In this state, spandsp knows a block that it already has. */
    if (type == T30_PPS && t30->state == CONFIRMED_ECM_BLOCK)
        t30->state = AFTER_ECM_BLOCK;
}

static void start_timer(t30_state_t *t30, int timer, int ms)
{
    t30->timer_t2_t4_is = timer;
    t30->timer_t2_t4 = ms_to_samples(ms);
}

/* After a garbled command, spandsp waits only 200 ms (its timers T2B and T4B). */
void await_repeat(t30_state_t *t30)
{
    /* The sender's training follows, and a new DIS must not fall into it. */
    if (t30->phase == AWAITS_SETTINGS && t30->timer_t2_t4_is == TIMER_T4B)
        start_timer(t30, TIMER_T4, T4_MS);
    /* The repetition comes after 3 s. */
    if (t30->phase == AWAITS_PAGE_END && t30->timer_t2_t4_is == TIMER_T2B)
        start_timer(t30, TIMER_T2, T2_MS);
}
