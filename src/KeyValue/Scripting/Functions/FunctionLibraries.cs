using System.Text;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;

namespace Trefoil.KeyValue.Scripting.Functions;

/// <summary>How installing libraries treats the existing ones.</summary>
internal enum RestorePolicy
{
    Append,
    Replace,
    Flush,
}

/// <summary>The catalog's libraries, compiled. Used under <see cref="SlotLocks"/>, with the catalog joined.</summary>
/// <remarks>The catalog is the source of truth. A restart, the primary's WAL, a snapshot or a migration may change it.
/// A watch on the table detects all of these, and <see cref="Follow"/> then compiles what differs.</remarks>
internal sealed class FunctionLibraries(ShardMember member, BusyScripts busy, ScriptHost scripts) : IDisposable
{
    private const int MaxStackName = 256;

    private static readonly TimeSpan LoadLimit = TimeSpan.FromMilliseconds(500);

    /// <summary>A library that another node has accepted must not fail because this one is slower.</summary>
    private static readonly TimeSpan ReloadLimit = TimeSpan.FromSeconds(5);

    private readonly SortedDictionary<string, Library> _libraries = new(StringComparer.Ordinal);
    private readonly Dictionary<string, LibraryFunction> _functions = new(StringComparer.OrdinalIgnoreCase);
    private readonly KeyWatch _watch = new(Tables.Catalog, []) { CoversTable = true, IsBroken = true };
    private SlotTable? _catalog;
    private volatile LibraryTotals _totals = new(0, 0, 0, 0);

    /// <summary>Ordered by name.</summary>
    public IEnumerable<Library> All => _libraries.Values;

    /// <summary>Null while there is no library.</summary>
    public FunctionEngine? Engine { get; private set; }

    public bool Has(string library) => _libraries.ContainsKey(library);

    public LibraryFunction? Find(ReadOnlySpan<byte> name)
    {
        var letters = name.Length <= MaxStackName ? stackalloc char[name.Length] : new char[name.Length];
        return Ascii.ToUtf16(name, letters, out _) == System.Buffers.OperationStatus.Done
            && _functions.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(letters, out var function) ? function : null;
    }

    /// <summary>The caller must hold no table, or the slot locks. May be stale while a script is busy.</summary>
    public LibraryTotals Totals()
    {
        if (_watch.IsBroken && !busy.IsOn && member.Store.ExistingTable(Tables.Catalog) is not null)
        {
            using var hold = member.Store.Locks.Enter();
            Follow(member.Store.Locks.Join(Tables.Catalog));
        }

        return _totals;
    }

    public void Follow(SlotTable catalog)
    {
        if (_watch.IsBroken)
        {
            Reload(catalog);
        }
    }

    /// <summary>Installs all of the libraries or none. Returns null, or the error without its code.</summary>
    public string? Install(List<byte[]> sources, RestorePolicy policy)
    {
        if (sources.Count == 0 && (policy != RestorePolicy.Flush || _libraries.Count == 0))
        {
            return null;
        }

        Dictionary<string, Library> added = [];
        try
        {
            var problem = sources.Select(source => Compile(source, added)).FirstOrDefault(problem => problem is not null)
                ?? Collision(added, policy);
            if (problem is null)
            {
                Store(added, policy);
            }

            return problem;
        }
        finally
        {
            added.Values.Except(_libraries.Values).ToList().ForEach(Release);
            Reload(_catalog!);
        }
    }

    /// <summary>Returns null, or the error without its code.</summary>
    public string? Delete(string name)
    {
        if (!Has(name))
        {
            return "Library not found";
        }

        _catalog!.Remove(KeyOf(name), 0);
        Reload(_catalog);
        return null;
    }

    public void Dispose()
    {
        using var hold = member.Store.Locks.Enter();
        _libraries.Clear();
        _watch.IsBroken = true;
        Index();
    }

    private static byte[] KeyOf(string name) => [.. Tables.FunctionPrefix, .. Encoding.Latin1.GetBytes(name)];

    private string? Compile(byte[] source, Dictionary<string, Library> added)
    {
        if (LibraryHeader.Read(source, out var name) is { } problem)
        {
            return problem;
        }

        return added.TryAdd(name, new Library(name, source)) ? Run(added[name], LoadLimit) : $"Library '{name}' already exists";
    }

    private string? Run(Library library, TimeSpan limit)
    {
        string? problem = null;
        Engine ??= FunctionEngine.Create(member.Time, scripts, out problem);
        return problem ?? Engine!.Load(library, limit);
    }

    private string? Collision(Dictionary<string, Library> added, RestorePolicy policy)
    {
        if (policy == RestorePolicy.Append && added.Keys.FirstOrDefault(Has) is { } present)
        {
            return $"Library {present} already exists";
        }

        var taken = All.Where(library => policy != RestorePolicy.Flush && !added.ContainsKey(library.Name))
            .SelectMany(library => library.Functions.Select(function => function.Name)).ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (var library in added.Values)
        {
            if (library.Functions.Find(function => taken.Contains(function.Name)) is { } twice)
            {
                return $"Function {twice.Name} already exists";
            }

            taken.UnionWith(library.Functions.Select(function => function.Name));
        }

        return null;
    }

    private void Store(Dictionary<string, Library> added, RestorePolicy policy)
    {
        foreach (var name in _libraries.Keys.Where(name => policy == RestorePolicy.Flush && !added.ContainsKey(name)))
        {
            _catalog!.Remove(KeyOf(name), 0);
        }

        foreach (var library in added.Values)
        {
            _catalog!.SetString(KeyOf(library.Name), library.Code, Entry.NoExpiry);
            Forget(library.Name);
            _libraries.Add(library.Name, library);
        }
    }

    private void Reload(SlotTable catalog)
    {
        if (_catalog is null)
        {
            (_catalog = catalog).Watch(_watch);
        }

        var gone = _libraries.Keys.ToHashSet();
        var digits = new byte[IntegerText.MaxLength];
        foreach (var entry in catalog.Entries().Where(entry => entry.IsString && entry.Key.StartsWith(Tables.FunctionPrefix)))
        {
            var name = Encoding.Latin1.GetString(entry.Key[Tables.FunctionPrefix.Length..]);
            gone.Remove(name);
            if (!_libraries.TryGetValue(name, out var known) || !entry.Text(digits).SequenceEqual(known.Code))
            {
                Forget(name);
                Adopt(new Library(name, entry.Text(digits).ToArray()));
            }
        }

        gone.ToList().ForEach(Forget);
        Index();
        _watch.IsBroken = false;
    }

    /// <summary>A library that fails is kept without functions, for listing, dump, replace and delete.</summary>
    private void Adopt(Library library)
    {
        _libraries.Add(library.Name, library);
        if ((LibraryHeader.Read(library.Code, out _) ?? Run(library, ReloadLimit)) is not null)
        {
            Release(library);
            var name = LibraryHeader.IsName(library.Name) ? library.Name : "with an invalid name";
            member.Warn($"the stored function library {name} did not load, so its functions cannot be called. "
                + "FUNCTION LOAD REPLACE with its code shows why");
        }
    }

    /// <summary>If two functions share a name, which only a migration can cause, the first library wins.</summary>
    private void Index()
    {
        _functions.Clear();
        foreach (var function in All.SelectMany(library => library.Functions))
        {
            _functions.TryAdd(function.Name, function);
        }

        if (_libraries.Count == 0)
        {
            Engine?.Dispose();
            Engine = null;
        }

        _totals = new(
            _libraries.Count, All.Sum(library => library.Functions.Count), All.Sum(library => (long)library.Code.Length),
            Engine?.State.MemoryUsed ?? 0);
    }

    private void Forget(string name)
    {
        if (_libraries.Remove(name, out var library))
        {
            Release(library);
        }
    }

    private void Release(Library library) => Engine?.Unload(library);
}

/// <summary>As of the last change of the libraries.</summary>
internal sealed record LibraryTotals(int Libraries, int Functions, long SourceBytes, long InterpreterBytes);
