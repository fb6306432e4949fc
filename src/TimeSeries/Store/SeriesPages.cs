using System.Runtime.CompilerServices;

namespace Trefoil.TimeSeries.Store;

/// <summary>The states and keys of series, by ordinal. One thread adds, any thread reads.</summary>
/// <remarks>
/// No ordinal is used twice, so a <see cref="Series"/> stays valid for as long as anybody has it. To free the dead ones,
/// the live ones are copied to new pages. The old pages forward to those, until the garbage collector frees them.
/// </remarks>
internal sealed class SeriesPages
{
    /// <summary>The new ordinal of a series that was not copied.</summary>
    public const int LeftBehind = -1;

    private readonly PagedList<SeriesState> _states = new(pageBits: 9);
    private readonly PagedList<Measurement> _measurements = new(pageBits: 10);
    private volatile SeriesPages? _successor;
    private int[] _newOrdinals = [];

    /// <summary>With the dead ones; for the writer.</summary>
    public int Count => _states.Count;

    public KeyChunks Keys { get; } = new();

    public Series this[int ordinal] => new(this, ordinal);

    /// <summary>Returns its place, for <see cref="SeriesState.Measurement"/>.</summary>
    public int Add(Measurement measurement) => _measurements.Add(measurement);

    public int Add(in SeriesState state) => _states.Add(state);

    public Measurement MeasurementAt(int place) => _measurements[place];

    public Measurement MeasurementOf(int ordinal) => _measurements[_states[ordinal].Measurement];

    public ReadOnlySpan<byte> KeyOf(int ordinal) => Keys[_states[ordinal].Key];

    /// <summary>The state as it is here, which is outdated if the series has been copied.</summary>
    public ref SeriesState OwnStateOf(int ordinal) => ref _states[ordinal];

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ref SeriesState StateOf(int ordinal)
    {
        var (pages, at) = _successor is null ? (this, ordinal) : Follow(ordinal);
        return ref pages._states[at];
    }

    /// <summary>Where the current state of a series is.</summary>
    public (SeriesPages Pages, int Ordinal) Follow(int ordinal) =>
        _successor is { } next && _newOrdinals[ordinal] != LeftBehind
            ? next.Follow(_newOrdinals[ordinal])
            : (this, ordinal);

    /// <summary>No thread may have changed a state since the copy began.</summary>
    public void ForwardTo(SeriesPages successor, int[] newOrdinals)
    {
        _newOrdinals = newOrdinals;
        _successor = successor;
    }
}
