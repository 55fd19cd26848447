#!/usr/bin/env python3
"""Makes the spoken prompts from en.txt. Run it when a text there has changed; the product needs only its results.

It wants espeak-ng (for the phonemes), the Python packages numpy and onnxruntime, and the Kokoro-82M model with one of its
voices (Apache-2.0):

    make.py MODEL.onnx VOICE.bin [NAME ...]

Each line of en.txt becomes en/NAME.wav: mu-law, 16 kHz, one channel.
"""

import re
import subprocess
import sys
from pathlib import Path

import numpy as np

HERE = Path(__file__).parent
RATE = 16_000
MODEL_RATE = 24_000
LEVEL = 0.12  # of full scale, root mean square while somebody speaks: -18 dBov
PAUSE_S = 0.2
WORD_PAUSE_S = 0.02  # behind the words of which numbers and dates are made

# The symbols that the model was trained with, in its order.
SYMBOLS = (
    "$;:,.!?¡¿—…\"«»“” ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
    "ɑɐɒæɓʙβɔɕçɗɖðʤəɘɚɛɜɝɞɟʄɡɠɢʛɦɧħɥʜɨɪʝɭɬɫɮʟɱɯɰŋɳɲɴøɵɸθœɶʘɹɺɾɻʀʁɽʂʃʈʧʉʊʋⱱʌɣɤʍχʎʏʑʐʒʔʡʕʢǀǁǂǃˈˌːˑʼʴʰʱʲʷˠˤ˞↓↑→↗↘'̩'ᵻ"
)
# How it writes the sounds of espeak-ng, whose ties are `^`; the first that fits counts.
SOUNDS = [
    ("a^ɪ", "I"), ("a^ʊ", "W"), ("d^ʒ", "ʤ"), ("e^ɪ", "A"), ("t^ʃ", "ʧ"), ("ɔ^ɪ", "Y"), ("ə^l", "ᵊl"), ("o^ʊ", "O"),
    ("ɜːɹ", "ɜɹ"), ("ɜː", "ɜɹ"), ("ɪə", "iə"), ("ɚ", "əɹ"), ("r", "ɹ"), ("x", "k"), ("ɐ", "ə"), ("ː", ""), ("^", ""),
]


def phonemes(text):
    """What is said, with the marks between the sentences."""
    said = []
    for part in re.findall(r"[^,.;:!?]+|[,.;:!?]", text):
        if part in ",.;:!?":
            said.append(part + " ")
            continue
        spoken = subprocess.run(
            ["espeak-ng", "-q", "--ipa", "--tie=^", "-v", "en-us", part.strip()], capture_output=True, text=True, check=True
        ).stdout
        spoken = " ".join(spoken.split())
        for theirs, ours in SOUNDS:
            spoken = spoken.replace(theirs, ours)
        said.append(spoken)
    return "".join(said).strip()


def speak(model, voice, text):
    tokens = [SYMBOLS.index(symbol) for symbol in phonemes(text) if symbol in SYMBOLS]
    inputs = {
        "style": voice[len(tokens)].reshape(1, -1),
        "speed": np.array([0.95], dtype=np.float32),
    }
    names = {one.name: one.type for one in model.get_inputs()}
    inputs["tokens" if "tokens" in names else "input_ids"] = np.array([[0, *tokens, 0]], dtype=np.int64)
    if "int" in names["speed"]:
        inputs["speed"] = np.array([1], dtype=np.int32)
    return model.run(None, inputs)[0].reshape(-1).astype(np.float64)


def resample(sound):
    """24 to 16 kHz: up by two, a low pass below 7.6 kHz, down by three."""
    up = np.zeros(len(sound) * 2)
    up[::2] = sound
    at = np.arange(-120, 121)
    cutoff = 7_600 / (MODEL_RATE * 2)
    low_pass = 2 * cutoff * np.sinc(2 * cutoff * at) * np.kaiser(len(at), 8.0)
    return np.convolve(up, low_pass * 2, mode="same")[::3]


def trimmed(sound, pause_s):
    """Without the silence around it, at the level that all prompts have."""
    windows = np.array([np.sqrt(np.mean(part**2)) for part in np.array_split(sound, max(1, len(sound) // 160))])
    sound = sound * (LEVEL / np.sqrt(np.mean(windows[windows > 0.02] ** 2)))
    loud = np.flatnonzero(windows > 0.012)
    first, last = loud[0] * 160, (loud[-1] + 1) * 160
    sound = sound[max(0, first - RATE // 50) : last + RATE // 50]
    return np.concatenate([sound, np.zeros(int(pause_s * RATE))])


def beep():
    """What is heard before a recording."""
    at = np.arange(int(0.4 * RATE))
    edge = np.minimum(1, np.minimum(at, at[::-1]) / (0.01 * RATE))
    return 0.2 * np.sin(2 * np.pi * 1_000 * at / RATE) * edge


def ringing():
    """What a British caller hears while it rings: 400 and 450 Hz, 0.4 s twice, 2 s of silence."""
    at = np.arange(3 * RATE) / RATE
    is_on = (at < 0.4) | ((at >= 0.6) & (at < 1.0))
    return 0.08 * is_on * (np.sin(2 * np.pi * 400 * at) + np.sin(2 * np.pi * 450 * at))


def hold_music():
    """Four chords of plucked strings, played one note after the other; it can be repeated."""
    chords = [(261.6, 329.6, 392.0, 523.3), (220.0, 261.6, 329.6, 440.0), (174.6, 261.6, 349.2, 440.0), (196.0, 246.9, 293.7, 392.0)]
    note_s, order = 0.25, (0, 1, 2, 3, 2, 1, 2, 3, 0, 1, 2, 3, 2, 1, 2, 1)
    notes = [chord[at] for chord in chords for at in order]
    length = int(len(notes) * note_s * RATE)
    sound = np.zeros(length)
    at = np.arange(int(1.2 * RATE)) / RATE
    for number, hertz in enumerate(notes):
        string = sum(np.sin(2 * np.pi * hertz * part * at) / part**1.5 * np.exp(-at * 3 * part) for part in (1, 2, 3))
        string *= np.minimum(1, at / 0.005)
        # What is left of the last notes is heard at the beginning.
        np.add.at(sound, (int(number * note_s * RATE) + np.arange(len(at))) % length, string)
    return 0.12 * sound / np.sqrt(np.mean(sound**2)) * 0.7


TONES = {"beep": beep, "ringing": ringing, "hold-music": hold_music}


def mu_law(sound):
    """ITU-T G.711."""
    samples = np.clip(np.round(sound * 32_767), -32_635, 32_635).astype(np.int32)
    magnitude = np.abs(samples) + 132
    segment = np.floor(np.log2(magnitude)).astype(np.int32) - 7
    mantissa = (magnitude >> (segment + 3)) & 0x0F
    sign = np.where(samples < 0, 0x80, 0)
    return (~(sign | (segment << 4) | mantissa) & 0xFF).astype(np.uint8).tobytes()


def wav(sound, rate):
    data = mu_law(sound)
    data += b"\xff" * (len(data) % 2)
    fmt = b"fmt " + (18).to_bytes(4, "little") + (7).to_bytes(2, "little") + (1).to_bytes(2, "little")
    fmt += rate.to_bytes(4, "little") * 2 + (1).to_bytes(2, "little") + (8).to_bytes(2, "little") + bytes(2)
    fact = b"fact" + (4).to_bytes(4, "little") + len(data).to_bytes(4, "little")
    chunks = b"WAVE" + fmt + fact + b"data" + len(data).to_bytes(4, "little") + data
    return b"RIFF" + len(chunks).to_bytes(4, "little") + chunks


def main():
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    import onnxruntime  # Only here, so that make_translations.py does not need it.

    model = onnxruntime.InferenceSession(sys.argv[1], providers=["CPUExecutionProvider"])
    voice = np.fromfile(sys.argv[2], dtype=np.float32).reshape(-1, 256)
    (HERE / "en").mkdir(exist_ok=True)
    for line in (HERE / "en.txt").read_text().splitlines():
        name, _, text = line.partition(": ")
        if sys.argv[3:] and name not in sys.argv[3:]:
            continue
        pause_s = WORD_PAUSE_S if name.startswith("say-") else PAUSE_S
        sound = TONES[name]() if name in TONES else trimmed(resample(speak(model, voice, text)), pause_s)
        (HERE / "en" / f"{name}.wav").write_bytes(wav(sound, RATE))
        print(f"{name}: {len(sound) / RATE:.1f} s")


if __name__ == "__main__":
    main()
