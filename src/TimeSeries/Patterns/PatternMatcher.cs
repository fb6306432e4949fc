using System.Runtime.InteropServices;

namespace Trefoil.TimeSeries.Patterns;

/// <summary>Searches texts for a pattern in one pass, without backtracking. Any thread.</summary>
/// <remarks>
/// It simulates the NFA and caches each set of states that it reaches, which builds a DFA lazily. The cache is
/// proportional to the pattern and is emptied when full, so a code point costs at most one walk over the NFA.
/// </remarks>
internal sealed class PatternMatcher(Instruction[] code)
{
    private const int End = -1;
    private const int Matched = -1;
    private const int CacheBytesPerInstruction = 128;
    private const int StateBytes = 80;
    private const int TransitionBytes = 24;

    private readonly Lock _lock = new();

    // A state is a sample of the code point before it, then the instructions that wait for the next one.
    private readonly List<int[]> _states = [[End]];
    private readonly Dictionary<int[], int> _numbers = new(StateComparer.Instance);
    private readonly Dictionary<long, int> _transitions = [];
    private readonly Stack<int> _pending = new();
    private long[]? _visited;
    private long _walks;
    private long _cachedBytes;

    public bool IsMatch(string text, CancellationToken stop = default)
    {
        // A condition can have thousands of patterns whose transitions are all cached.
        stop.ThrowIfCancellationRequested();
        lock (_lock)
        {
            var state = 0;
            foreach (var rune in text.EnumerateRunes())
            {
                if ((state = Next(state, rune.Value, stop)) == Matched)
                {
                    return true;
                }
            }

            return Next(state, End, stop) == Matched;
        }
    }

    private static Boundary Between(int before, int after) =>
        (before == End ? Boundary.TextStart | Boundary.LineStart : before == '\n' ? Boundary.LineStart : 0)
        | (after == End ? Boundary.TextEnd | Boundary.LineEnd : after == '\n' ? Boundary.LineEnd : 0)
        | (CharacterSets.IsWord(before) != CharacterSets.IsWord(after) ? Boundary.Word : Boundary.NotWord);

    private int Next(int state, int c, CancellationToken stop)
    {
        var key = ((long)state << 21) + c + 1;
        if (_transitions.TryGetValue(key, out var next))
        {
            return next;
        }

        stop.ThrowIfCancellationRequested();
        var reached = Walk(_states[state], c);
        if (_cachedBytes > (code.Length + 32L) * CacheBytesPerInstruction)
        {
            _states.RemoveRange(1, _states.Count - 1);
            _numbers.Clear();
            _transitions.Clear();
            _cachedBytes = 0;
            return NumberOf(reached);
        }

        _cachedBytes += TransitionBytes;
        return _transitions[key] = NumberOf(reached);
    }

    private int NumberOf(int[]? state)
    {
        if (state is null)
        {
            return Matched;
        }

        if (_numbers.TryAdd(state, _states.Count))
        {
            _states.Add(state);
            _cachedBytes += StateBytes + (sizeof(int) * state.Length);
            return _states.Count - 1;
        }

        return _numbers[state];
    }

    /// <summary>The state after a code point; null if the pattern matches before it.</summary>
    private int[]? Walk(int[] state, int c)
    {
        var holds = Between(state[0], c);
        List<int> reached = [CharacterSets.IsWord(c) ? 'a' : c == '\n' ? '\n' : ' '];
        _visited ??= new long[code.Length];
        _walks++;
        _pending.Clear();
        _pending.Push(0); // A match may begin anywhere.
        foreach (var waiting in state.AsSpan(1))
        {
            _pending.Push(waiting);
        }

        while (_pending.TryPop(out var at))
        {
            if (_visited[at] == _walks)
            {
                continue;
            }

            _visited[at] = _walks;
            var (step, argument, set) = code[at];
            switch (step)
            {
                case Step.Match:
                    return null;
                case Step.Split:
                    _pending.Push(at + argument);
                    _pending.Push(at + 1);
                    break;
                case Step.Jump:
                    _pending.Push(at + argument);
                    break;
                case Step.Assert when (holds & (Boundary)argument) != 0:
                    _pending.Push(at + 1);
                    break;
                case Step.Literal when c == argument:
                case Step.Set when c != End && set!(c):
                    reached.Add(at + 1);
                    break;
            }
        }

        int[] sorted = [.. reached];
        sorted.AsSpan(1).Sort();
        return sorted;
    }

    private sealed class StateComparer : IEqualityComparer<int[]>
    {
        public static readonly StateComparer Instance = new();

        public bool Equals(int[]? left, int[]? right) => left.AsSpan().SequenceEqual(right);

        public int GetHashCode(int[] state)
        {
            var hash = default(HashCode);
            hash.AddBytes(MemoryMarshal.AsBytes(state.AsSpan()));
            return hash.ToHashCode();
        }
    }
}
