/*
 * Encodes G.729 for a Tandem node, with bcg729. That library is under the GPL, so this program is too
 * (GPL-3.0-or-later), and it is packaged apart from the node.
 *
 * Each request on standard input is one frame of 20 ms: the number of its stream (2 bytes), whether it begins that
 * stream (2 bytes), and 160 samples, all in the machine's byte order. Each gets 20 bytes on standard output, in order.
 */
#include <bcg729/encoder.h>
#include <seccomp.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

enum { STREAMS = 4096, BATCH = 64, HALF_SAMPLES = 80, HALF_OCTETS = 10 };

struct request {
    uint16_t stream;
    uint16_t is_first;
    int16_t samples[2][HALF_SAMPLES];
};

/* The program has the audio of other people's calls, and needs only its two pipes and memory. */
static bool confine(void)
{
    const int allowed[] = {
        SCMP_SYS(read), SCMP_SYS(write), SCMP_SYS(brk), SCMP_SYS(mmap), SCMP_SYS(munmap), SCMP_SYS(exit_group),
    };
    scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ERRNO(1));
    bool is_done = filter != NULL;
    for (size_t i = 0; is_done && i < sizeof allowed / sizeof *allowed; i++) {
        is_done = seccomp_rule_add(filter, SCMP_ACT_ALLOW, allowed[i], 0) == 0;
    }
    is_done = is_done && seccomp_load(filter) == 0;
    seccomp_release(filter);
    return is_done;
}

static bool encode(const struct request *request, uint8_t octets[2][HALF_OCTETS])
{
    static bcg729EncoderChannelContextStruct *encoders[STREAMS];
    if (request->stream >= STREAMS) {
        return false;
    }
    bcg729EncoderChannelContextStruct **encoder = &encoders[request->stream];
    if (*encoder != NULL && request->is_first) {
        closeBcg729EncoderChannel(*encoder);
        *encoder = NULL;
    }
    if (*encoder == NULL) {
        /* Without silence suppression, so that a party without Annex B can decode each frame. */
        *encoder = initBcg729EncoderChannel(0);
    }
    for (int half = 0; *encoder != NULL && half < 2; half++) {
        uint8_t length = 0;
        bcg729Encoder(*encoder, request->samples[half], octets[half], &length);
    }
    return *encoder != NULL;
}

int main(void)
{
    static struct request requests[BATCH];
    static uint8_t responses[BATCH][2][HALF_OCTETS];
    size_t filled = 0;
    if (!confine()) {
        return 2;
    }
    for (;;) {
        ssize_t got = read(STDIN_FILENO, (char *)requests + filled, sizeof requests - filled);
        if (got <= 0) {
            return got < 0;
        }
        filled += (size_t)got;
        size_t count = filled / sizeof *requests;
        for (size_t i = 0; i < count; i++) {
            if (!encode(&requests[i], responses[i])) {
                return 1;
            }
        }
        size_t length = count * sizeof *responses;
        if (write(STDOUT_FILENO, responses, length) != (ssize_t)length) {
            return 1;
        }
        filled %= sizeof *requests;
        memmove(requests, requests + count, filled);
    }
}
