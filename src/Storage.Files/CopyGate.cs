namespace Trefoil.Storage.Files;

/// <summary>Keeps claims or points off a full disk, and remembers that their store has missed some. Any thread.</summary>
internal sealed class CopyGate(DiskRoom room)
{
    private volatile bool _hasRefused;

    /// <summary>A node that is alone takes clients' writes.</summary>
    public bool AdmitsWrites => room.Level < DiskLevel.NoRangeWrites;

    /// <summary>The disk has no room for copies.</summary>
    public bool IsShut => room.Level >= DiskLevel.NoRangeCopies;

    /// <summary>Whether a write that some node has admitted may be stored.</summary>
    public bool TryCopy()
    {
        if (!IsShut)
        {
            return true;
        }

        _hasRefused = true;
        return false;
    }

    /// <summary>True from a refused copy until the first call after the disk has room again. For one caller.</summary>
    public bool TakeLack()
    {
        if (!_hasRefused)
        {
            return false;
        }

        _hasRefused = IsShut;
        return true;
    }
}
