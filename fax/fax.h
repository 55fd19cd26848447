/* What the parts of tandem-fax offer each other. Start reading at tandem-fax.c. */
#pragma once
#define _GNU_SOURCE
#include <stdbool.h>

/* One fax, and how it went. */
struct fax {
    bool sends;
    int pages_to_send;
    const char *tiff;
    /* The pages to send once more, for a receiver without fine resolution. */
    const char *standard_tiff;
    /* What this machine calls itself. */
    const char *number;
    bool is_agreed, is_over, is_ok;
    bool is_last_page, is_received, is_announced;
    int pages;
    /* What the other machine calls itself; or why the fax failed. */
    char remark[192];
};

/* confine.c: limits this process to its working directory and its pipes. False: that failed. */
bool confine(void);

/* terminal.c: talks to the other machine by standard input and output, until the fax or the call is over. */
void converse(struct fax *fax);

/* repeats.c: prepares a receiver for a frame of this type, and keeps it waiting for a command that was garbled. */
struct t30_state_s;
void accept_repeat(struct t30_state_s *t30, int type);
void await_repeat(struct t30_state_s *t30);

/* pages.c: makes TIFFs in fine and standard resolution of FOLDER/page-*.pbm, and a PDF of a TIFF. Both give the count
 * of pages; 0: they failed. */
int gather(const char *folder, const char *fine, const char *standard);
int write_pdf(const char *from, const char *to);
