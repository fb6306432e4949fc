namespace Trefoil.TimeSeries.Model;

/// <summary>What <see cref="Field"/>s refer to. One thread changes it, any thread reads.</summary>
internal sealed class FieldTable
{
    private FieldState[] _states = [];
    private int _count;

    public NameBuffer Names { get; } = new();

    public ref FieldState this[int index] => ref Volatile.Read(ref _states)[index];

    /// <summary>Returns its index.</summary>
    public int Add(int number, ReadOnlySpan<byte> name, FieldType type)
    {
        var state = new FieldState { Name = Names.Add(name), Number = number, Type = type };
        SharedArray.Reserve(ref _states, _count + 1)[_count] = state;
        return _count++;
    }
}

/// <summary>See <see cref="Field"/>.</summary>
internal struct FieldState
{
    public long Name;
    public int Number;

    /// <summary>The index of its measurement's next field, once there is one.</summary>
    public int Next;

    /// <summary>Tells its measurement from the others that share the table.</summary>
    public ushort Owner;

    public FieldType Type;
    public bool IsAgreed;
    public bool IsReplaced;
}
