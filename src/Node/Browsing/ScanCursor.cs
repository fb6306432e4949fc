using Trefoil.Primitives;

namespace Trefoil.Node.Browsing;

/// <summary>A cursor of SCAN: a slot and a place in it. It is valid on whichever node owns the slot.</summary>
/// <remarks>In standalone mode it is opaque, since a database need not be stored by slot.</remarks>
internal readonly record struct ScanCursor(ulong Value)
{
    public int Slot => (int)Math.Min(Value >> 32, HashSlot.Count);

    public bool IsEnd => Slot == HashSlot.Count;

    public static ScanCursor At(int slot) => new((ulong)slot << 32);
}
