"""BLAKE3-256, which neither the standard library nor cryptography has."""
import struct
from collections.abc import Sequence
from operator import itemgetter

IV = (0x6A09E667, 0xBB67AE85, 0x3C6EF372, 0xA54FF53A, 0x510E527F, 0x9B05688C, 0x1F83D9AB, 0x5BE0CD19)
CHUNK_START, CHUNK_END, PARENT, ROOT = 1, 2, 4, 8
BLOCK, CHUNK, MASK = 64, 1024, 0xFFFFFFFF
LANES = MASK | MASK << 64 | MASK << 128 | MASK << 192  # The gaps take the carries.

permuted = itemgetter(2, 6, 3, 10, 7, 0, 4, 13, 1, 11, 12, 5, 9, 14, 15, 8)


def blake3(data: bytes) -> bytes:
    return struct.pack("<8I", *subtree(data, 0, ROOT))


def subtree(data: bytes, counter: int, root: int) -> Sequence[int]:
    """The chaining value of data that begins with chunk number `counter`."""
    if len(data) > CHUNK:
        left = 1 << (((len(data) - 1) // CHUNK).bit_length() - 1)
        children = [*subtree(data[:left * CHUNK], counter, 0), *subtree(data[left * CHUNK:], counter + left, 0)]
        return compress(IV, children, 0, BLOCK, PARENT | root)
    value: Sequence[int] = IV
    for start in range(0, max(len(data), 1), BLOCK):
        block = data[start:start + BLOCK]
        flags = (CHUNK_START if start == 0 else 0) | (CHUNK_END | root if start + BLOCK >= len(data) else 0)
        value = compress(value, struct.unpack("<16I", block.ljust(BLOCK, b"\0")), counter, len(block), flags)
    return value


def compress(value: Sequence[int], words: Sequence[int], counter: int, length: int, flags: int) -> Sequence[int]:
    """Each row of the state is one integer with four lanes, so an operation serves all four columns."""
    a, b, c, d = row(*value[:4]), row(*value[4:]), row(*IV[:4]), row(counter & MASK, counter >> 32, length, flags)
    for _ in range(7):
        for start, turn in ((0, 1), (8, 3)):
            for at, first, second in ((start, 16, 12), (start + 1, 8, 7)):
                a = (a + b + row(*words[at:start + 8:2])) & LANES
                d ^= a
                d = (d >> first | d << 32 - first) & LANES
                c = (c + d) & LANES
                b ^= c
                b = (b >> second | b << 32 - second) & LANES

            # The diagonals become columns, and the next turn moves them back.
            b = (b >> 64 * turn | b << 64 * (4 - turn)) & LANES
            c = (c >> 128 | c << 128) & LANES
            d = (d << 64 * turn | d >> 64 * (4 - turn)) & LANES
        words = permuted(words)
    return struct.unpack("<8Q", ((a ^ c) | (b ^ d) << 256).to_bytes(64, "little"))


def row(first: int, second: int, third: int, fourth: int) -> int:
    return first | second << 64 | third << 128 | fourth << 192
