/* One fax, in a process of its own: what a strange machine sends is decoded here, and nowhere near anybody's call.
 *
 *   tandem-fax receive FOLDER [NUMBER]   makes FOLDER/fax.pdf of what comes
 *   tandem-fax send FOLDER [NUMBER]      sends the pages FOLDER/page-*.pbm, in the order of their names
 *
 * The line is standard input and output (terminal.c). At the end, the last line of standard error says how it went:
 * `ok 2 +442079460000`, the pages and what the other machine calls itself; or `failed 1` with the pages that were whole
 * before, and the reason.
 */
#include "fax.h"

#include <ctype.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <tiffio.h>
#include <unistd.h>

static int report(bool is_ok, int pages, const char *remark)
{
    fprintf(stderr, "%s %d ", is_ok ? "ok" : "failed", pages);
    /* The other machine's name must not begin a line of its own. */
    for (; *remark; remark++)
        fputc(isprint((unsigned char)*remark) ? *remark : '?', stderr);
    fputc('\n', stderr);
    return is_ok ? 0 : 1;
}

int main(int argc, char **argv)
{
    bool sends = argc >= 3 && strcmp(argv[1], "send") == 0;
    if (!sends && !(argc >= 3 && strcmp(argv[1], "receive") == 0)) {
        fputs("usage: tandem-fax receive|send FOLDER [NUMBER]\n", stderr);
        return 2;
    }
    signal(SIGPIPE, SIG_IGN);
    if (chdir(argv[2]) != 0 || !confine())
        return report(false, 0, "the process can't be confined to its folder");
    TIFFSetWarningHandler(NULL);
    TIFFSetErrorHandler(NULL);
    struct fax fax = { .sends = sends, .tiff = "fax.tiff", .standard_tiff = "standard.tiff",
                       .number = argc > 3 ? argv[3] : "", .remark = "the call ended" };
    if (sends && (fax.pages_to_send = gather(".", fax.tiff, fax.standard_tiff)) == 0)
        return report(false, 0, "the document has no page, or more than 200");
    converse(&fax);
    if (fax.is_ok && fax.pages < fax.pages_to_send)
        return report(false, fax.pages, "the receiver rejected a page");
    /* What came whole before the line broke is worth keeping. */
    int pages = sends ? fax.pages : write_pdf(fax.tiff, "fax.pdf");
    return report(fax.is_ok && pages > 0, pages, fax.remark);
}
