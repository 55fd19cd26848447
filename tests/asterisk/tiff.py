"""A short page to fax."""

import struct

WIDTH, HEIGHT = 1728, 64
SHORT, LONG, RATIONAL = 3, 4, 5


def page():
    """A striped, uncompressed TIFF with the width and the fine resolution of T.4."""
    resolutions = struct.pack("<4I", 204, 1, 196, 1)
    pixels = (b"\xff" * 12 + b"\x00" * 12) * (WIDTH // 192) * HEIGHT
    fields = [
        (256, LONG, WIDTH),
        (257, LONG, HEIGHT),
        (258, SHORT, 1),  # bits per sample
        (259, SHORT, 1),  # no compression
        (262, SHORT, 0),  # 0 is white
        (273, LONG, 8 + len(resolutions)),  # where the pixels are
        (278, LONG, HEIGHT),  # rows per strip
        (279, LONG, len(pixels)),
        (282, RATIONAL, 8),  # where the two resolutions are
        (283, RATIONAL, 16),
        (296, SHORT, 2),  # per inch
    ]
    entries = b"".join(struct.pack("<HHII", tag, kind, 1, value) for tag, kind, value in fields)
    header = struct.pack("<2sHI", b"II", 42, 8 + len(resolutions) + len(pixels))
    return header + resolutions + pixels + struct.pack("<H", len(fields)) + entries + bytes(4)
