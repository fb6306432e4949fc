using System.Runtime.InteropServices;

namespace Trefoil.KeyValue.Engine.Memory;

/// <summary>A run of pages cut into blocks of one size. Blocks that were never used are not touched.</summary>
[StructLayout(LayoutKind.Sequential, Size = DescriptorSize)]
internal unsafe struct Slab
{
    public const int DescriptorSize = 48;

    /// <summary>Offset of the next-block link in a free block. The bytes before it can hold poison.</summary>
    public const int LinkOffset = 4;

    public byte* Start;

    /// <summary>Neighbours in the list of slabs with free blocks.</summary>
    public Slab* Next;
    public Slab* Previous;
    public int Segment;
    public int BlockSize;

    /// <summary>Offset of the first freed block plus one; 0 if there is none.</summary>
    public int FirstFree;

    public int Used;
    public ushort Pages;

    public byte* Pop()
    {
        // Without freed blocks, those in use are exactly the first ones.
        var block = Start + (FirstFree == 0 ? Used * BlockSize : FirstFree - 1);
        if (FirstFree != 0)
        {
            HeapChecks.Reusing(block, BlockSize);
            FirstFree = *(int*)(block + LinkOffset);
        }

        Used++;
        return block;
    }

    public void Push(byte* block)
    {
        *(int*)(block + LinkOffset) = FirstFree;
        FirstFree = (int)(block - Start) + 1;
        Used--;
    }
}
