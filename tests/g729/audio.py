"""Audio at 8 kHz, by other code than Tandem's: ffmpeg converts it, and bcg729 encodes and decodes Annex B."""

import ctypes
import math
import statistics
import subprocess
from array import array

bcg729 = ctypes.CDLL("libbcg729.so.0")
bcg729.initBcg729EncoderChannel.restype = bcg729.initBcg729DecoderChannel.restype = ctypes.c_void_p
RAW = {name: ["-f", name, "-ar", "8000", "-ac", "1"] for name in ("s16le", "alaw")}


def ffmpeg(data, source, target, *options):
    command = ["ffmpeg", "-v", "error", *RAW.get(source, ["-f", source]), "-i", "-", *options]
    return subprocess.run([*command, *RAW[target], "-"], input=data, capture_output=True, check=True).stdout


def decode(data, source, *options):
    return array("h", ffmpeg(data, source, "s16le", *options))


def g729_frames(samples, has_annex_b=False):
    """Frames of 10 ms: 10 octets of speech, a SID of 2, or none within a pause."""
    encoder = ctypes.c_void_p(bcg729.initBcg729EncoderChannel(has_annex_b))
    frames, octets, length = [], ctypes.create_string_buffer(10), ctypes.c_uint8()
    for at in range(0, len(samples) - 79, 80):
        bcg729.bcg729Encoder(encoder, samples[at : at + 80].tobytes(), octets, ctypes.byref(length))
        frames.append(octets.raw[: length.value])
    return frames


def decode_annex_b(frames):
    """ffmpeg has no Annex B."""
    decoder, samples = ctypes.c_void_p(bcg729.initBcg729DecoderChannel()), ctypes.create_string_buffer(160)
    result = array("h")
    for frame in frames:
        bcg729.bcg729Decoder(decoder, frame or None, len(frame), not frame, len(frame) < 10, 0, samples)
        result.frombytes(samples.raw)
    return result


def level(samples):
    """The RMS in dBov."""
    return 10 * math.log10(max(sum(sample * sample for sample in samples) / max(len(samples), 1), 1) / 32768**2)


def envelope(samples):
    return [sum(map(abs, samples[at : at + 160])) for at in range(0, len(samples), 40)]


def likeness(heard, spoken):
    """The lowest correlation of a second's envelope with its best match. Other speech stays below 0.7."""
    heard, spoken, scores = envelope(heard), envelope(spoken), []
    for start in range(0, len(spoken) - 199, 200):
        windows = (heard[at : at + 200] for at in range(len(heard) - 199))
        matches = (statistics.correlation(one, spoken[start : start + 200]) for one in windows if len(set(one)) > 1)
        scores.append(max(matches, default=0))
    return min(scores)
