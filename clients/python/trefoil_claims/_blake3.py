"""BLAKE3-256, which neither the standard library nor cryptography has."""
import struct
from collections.abc import Sequence

IV = (0x6A09E667, 0xBB67AE85, 0x3C6EF372, 0xA54FF53A, 0x510E527F, 0x9B05688C, 0x1F83D9AB, 0x5BE0CD19)
PERMUTATION = (2, 6, 3, 10, 7, 0, 4, 13, 1, 11, 12, 5, 9, 14, 15, 8)
QUARTERS = ((0, 4, 8, 12), (1, 5, 9, 13), (2, 6, 10, 14), (3, 7, 11, 15),
            (0, 5, 10, 15), (1, 6, 11, 12), (2, 7, 8, 13), (3, 4, 9, 14))
CHUNK_START, CHUNK_END, PARENT, ROOT = 1, 2, 4, 8
BLOCK, CHUNK, MASK = 64, 1024, 0xFFFFFFFF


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


def compress(value: Sequence[int], words: Sequence[int], counter: int, length: int, flags: int) -> list[int]:
    v = [*value, *IV[:4], counter & MASK, counter >> 32, length, flags]
    for _ in range(7):
        for turn, (a, b, c, d) in enumerate(QUARTERS):
            for word, first, second in ((words[2 * turn], 16, 12), (words[2 * turn + 1], 8, 7)):
                v[a] = (v[a] + v[b] + word) & MASK
                mixed = v[d] ^ v[a]
                v[d] = (mixed >> first | mixed << 32 - first) & MASK
                v[c] = (v[c] + v[d]) & MASK
                mixed = v[b] ^ v[c]
                v[b] = (mixed >> second | mixed << 32 - second) & MASK
        words = [words[index] for index in PERMUTATION]
    return [v[index] ^ v[index + 8] for index in range(8)]
