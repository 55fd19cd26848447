/* The fax machine (ITU-T T.30), on a line of sound or of T.38.
 *
 * Messages come by standard input and go by standard output. Each has an octet for its kind, a number and the length of
 * its body (16 bits each, the high octet first), then the body.
 *
 *   S  20 ms of sound: 160 samples of 16 bits, in this machine's order of bytes. It is answered by one S.
 *   T  20 ms of T.38 have passed; the number is the highest bit rate. It is answered by any count of P, then one T.
 *   P  An IFP packet. The number is its sequence number when it comes, and how often to send it when it goes.
 *
 * The number of an S or T that goes is 2 once the machines have agreed on a modem (DCS), and 1 once the other one has
 * confirmed the last page that was to be sent. It is 256 plus the count of pages, once, when a received fax is complete
 * in fax.pdf. The confirmation of its last page (MCF) goes out only in answer to later messages, so the node can store
 * the file first.
 */
#include "fax.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <spandsp.h>

enum { SOUND = 'S', TICK = 'T', PACKET = 'P' };
enum { DELIVERED = 1, AGREED = 2, RECEIVED = 256 };
enum { FRAME = 160, BODY_MAX = 2048, BIT_RATE_MAX = 14400 };
/* Frames after the end, in which the other machine hears the last of it. */
enum { LAST_FRAMES = 50 };

struct message {
    int kind, number, length;
    union { uint8_t octets[BODY_MAX]; int16_t samples[FRAME]; };
};

/* One of `modem` and `t38` is there, once the line has said which. */
struct terminal {
    struct fax *fax;
    fax_state_t *modem;
    t38_terminal_state_t *t38;
    t30_state_t *t30;
};

static bool take(struct message *message)
{
    uint8_t head[5];
    if (fflush(stdout) != 0 || fread(head, sizeof head, 1, stdin) != 1)
        return false;
    *message = (struct message){ .kind = head[0], .number = head[1] << 8 | head[2], .length = head[3] << 8 | head[4] };
    return message->length <= BODY_MAX && fread(message->octets, 1, message->length, stdin) == (size_t)message->length;
}

static void give(int kind, int number, const void *body, int length)
{
    const uint8_t head[] = { kind, number >> 8, number, length >> 8, length };
    fwrite(head, sizeof head, 1, stdout);
    fwrite(body, 1, length, stdout);
}

static int give_packet(t38_core_state_t *core, void *unused, const uint8_t *packet, int length, int copies)
{
    (void)core, (void)unused;
    give(PACKET, copies, packet, length);
    return 0;
}

static int pages_of(t30_state_t *t30)
{
    t30_stats_t stats;
    t30_get_transfer_statistics(t30, &stats);
    return stats.pages_tx > stats.pages_rx ? stats.pages_tx : stats.pages_rx;
}

/* Known before the goodbye (DCN), at which most machines hang up at once. */
static bool is_delivered(const struct terminal *terminal)
{
    t30_stats_t stats;
    t30_get_transfer_statistics(terminal->t30, &stats);
    return terminal->fax->sends && stats.pages_tx == terminal->fax->pages_to_send && stats.current_status == T30_ERR_OK;
}

static int progress(const struct terminal *terminal)
{
    return is_delivered(terminal) ? DELIVERED : terminal->fax->is_agreed ? AGREED : 0;
}

/* Notes the moment at which the confirmation of the last page is queued. With ECM, a PPS carries the EOP. */
static void see_page_end(struct fax *fax, bool is_incoming, const uint8_t *frame, int length)
{
    int type = frame[2] & 0xfe, command = type == T30_PPS && length > 3 ? frame[3] & 0xfe : type;
    if (!is_incoming)
        fax->is_received |= fax->is_last_page && (type == T30_MCF || type == T30_RTP);
    else if (type != T30_RR && type != T30_CRP)
        fax->is_last_page = command == T30_EOP || command == T30_PRI_EOP;
}

/* Whether a frame is a DIS without bit 15, which offers fine resolution (T.30 table 2). */
static bool lacks_fine_resolution(const uint8_t *frame, int length)
{
    return length > 4 && frame[2] == T30_DIS && !(frame[4] & 0x40);
}

/* spandsp calls this before it acts on an incoming frame, and opens the file to send only after the DIS. */
static void see_frame(t30_state_t *t30, void *of, int direction, const uint8_t *frame, int length)
{
    struct fax *fax = of;
    if (fax->sends && direction && lacks_fine_resolution(frame, length))
        t30_set_tx_file(t30, fax->standard_tiff, -1, -1);
    if (!fax->sends && length > 2)
        see_page_end(fax, direction, frame, length);
    if (!fax->sends && direction && length > 2)
        accept_repeat(t30, frame[2] & 0xfe);
    fax->is_agreed |= length > 2 && (frame[2] & 0xfe) == T30_DCS;
}

static void over(t30_state_t *t30, void *of, int code)
{
    struct fax *fax = of;
    const char *remark = code == T30_ERR_OK ? t30_get_rx_ident(t30) : t30_completion_code_to_str(code);
    snprintf(fax->remark, sizeof fax->remark, "%s", remark ? remark : "");
    fax->pages = pages_of(t30);
    fax->is_ok = code == T30_ERR_OK;
    fax->is_over = true;
}

static void set_up(t30_state_t *t30, struct fax *fax, int bit_rate)
{
    t30_set_tx_ident(t30, fax->number);
    t30_set_ecm_capability(t30, true);
    t30_set_supported_compressions(t30, T30_SUPPORT_T4_1D_COMPRESSION | T30_SUPPORT_T4_2D_COMPRESSION | T30_SUPPORT_T6_COMPRESSION);
    t30_set_supported_resolutions(t30, T30_SUPPORT_STANDARD_RESOLUTION | T30_SUPPORT_FINE_RESOLUTION | T30_SUPPORT_SUPERFINE_RESOLUTION
                                           | T30_SUPPORT_R8_RESOLUTION | T30_SUPPORT_R16_RESOLUTION);
    t30_set_supported_image_sizes(t30, T30_SUPPORT_215MM_WIDTH | T30_SUPPORT_UNLIMITED_LENGTH | T30_SUPPORT_A4_LENGTH | T30_SUPPORT_US_LETTER_LENGTH
                                           | T30_SUPPORT_US_LEGAL_LENGTH);
    t30_set_supported_modems(t30, T30_SUPPORT_V27TER | (bit_rate >= 9600 ? T30_SUPPORT_V29 : 0)
                                      | (bit_rate >= BIT_RATE_MAX ? T30_SUPPORT_V17 : 0));
    t30_set_real_time_frame_handler(t30, see_frame, fax);
    t30_set_phase_e_handler(t30, over, fax);
    if (fax->sends)
        t30_set_tx_file(t30, fax->tiff, -1, -1);
    else {
        t30_set_rx_file(t30, fax->tiff, -1);
        t30_set_rx_encoding(t30, T4_COMPRESSION_ITU_T6);
    }
}

static void release(struct terminal *terminal)
{
    if (terminal->modem)
        fax_free(terminal->modem);
    if (terminal->t38)
        t38_terminal_free(terminal->t38);
    *terminal = (struct terminal){ .fax = terminal->fax };
}

/* The line is of another kind now: the fax begins anew. False after its first page, which that would lose: gateways go
 * back to sound when a fax is over. */
static bool begin(struct terminal *terminal, const struct message *first)
{
    struct fax *fax = terminal->fax;
    if (fax->is_over || (terminal->t30 && pages_of(terminal->t30) > 0))
        return false;
    release(terminal);
    if (first->kind == SOUND && (terminal->modem = fax_init(NULL, fax->sends))) {
        fax_set_transmit_on_idle(terminal->modem, true);
        set_up(terminal->t30 = fax_get_t30_state(terminal->modem), fax, BIT_RATE_MAX);
    }
    if (first->kind == TICK && (terminal->t38 = t38_terminal_init(NULL, fax->sends, give_packet, NULL))) {
        t38_set_t38_version(t38_terminal_get_t38_core_state(terminal->t38), 0);
        set_up(terminal->t30 = t38_terminal_get_t30_state(terminal->t38), fax, first->number);
    }
    return terminal->t30 != NULL;
}

/* Answers a message with silence and RECEIVED. False if the PDF lacks a page: that fax must not be confirmed. */
static bool announce(struct terminal *terminal, int kind)
{
    const int16_t silence[FRAME] = { 0 };
    int pages = write_pdf(terminal->fax->tiff, "fax.pdf");
    if (pages == 0 || pages < pages_of(terminal->t30)) {
        t30_set_status(terminal->t30, T30_ERR_FILEERROR);
        return false;
    }
    terminal->fax->is_announced = true;
    give(kind, RECEIVED + pages, silence, kind == SOUND ? sizeof silence : 0);
    return true;
}

/* False: the fax can't go on. */
static bool answer(struct terminal *terminal, struct message *message)
{
    int16_t said[FRAME] = { 0 };
    if (terminal->fax->is_received && !terminal->fax->is_announced && message->kind != PACKET)
        return announce(terminal, message->kind);
    if (terminal->t30 && !terminal->fax->sends)
        await_repeat(terminal->t30);
    switch (message->kind) {
    case SOUND:
        if (!terminal->modem && !begin(terminal, message))
            return false;
        fax_rx(terminal->modem, message->samples, FRAME);
        fax_tx(terminal->modem, said, FRAME);
        give(SOUND, progress(terminal), said, sizeof said);
        return true;
    case TICK:
        if (!terminal->t38 && !begin(terminal, message))
            return false;
        t38_terminal_send_timeout(terminal->t38, FRAME);
        give(TICK, progress(terminal), "", 0);
        return true;
    case PACKET:
        if (terminal->t38 && message->length > 0)
            t38_core_rx_ifp_packet(t38_terminal_get_t38_core_state(terminal->t38), message->octets, message->length,
                                   message->number);
        return true;
    default:
        return false;
    }
}

void converse(struct fax *fax)
{
    struct terminal terminal = { .fax = fax };
    struct message message;
    for (int left = LAST_FRAMES; left > 0 && take(&message) && answer(&terminal, &message);)
        left -= fax->is_over;
    if (terminal.t30 && !fax->is_over)
        t30_terminate(terminal.t30);
    release(&terminal);
}
