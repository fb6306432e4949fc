using System.Globalization;
using System.Text;
using Trefoil.KeyValue.Server.Admin;
using Trefoil.Primitives;
using Trefoil.Storage.Files;

namespace Trefoil.KeyValue.Server;

/// <summary>The file in the data directory where CONFIG REWRITE stores CONFIG SET changes, by Redis' names.</summary>
/// <remarks>The node's own configuration may be read-only, shared, or made of flags and variables, so it is never
/// written. This file overrides it at every start, until the file is deleted.</remarks>
internal sealed class RewrittenSettings(IDisk disk)
{
    /// <summary>The file's name in the data directory.</summary>
    public const string Path = "config-rewrite.toml";

    /// <summary>The read limit, far above the size of all parameters with their longest values.</summary>
    private const int MaxBytes = 1 << 20;

    /// <summary>Below feature level 2, earlier releases put this before a setting that 0.1.0 did not know.</summary>
    private const string Newer = "#newer ";

    private const string Head = "# Written by CONFIG REWRITE: what CONFIG SET changed. Applied after the node's configuration; delete it to go back.\n";

    /// <summary>Begins the line with <see cref="Version"/>.</summary>
    private const string VersionLine = "# At topology version ";

    /// <summary>See <see cref="SharedSettings.Version"/>. The next write stores it.</summary>
    internal ulong Version { get; set; }

    /// <summary>Applies the file before any client and enables CONFIG REWRITE. Returns its error, or null.</summary>
    public static string? Attach(KeyValueServer server, IDisk disk)
    {
        server.Rewritten = new RewrittenSettings(disk);
        if (!disk.Exists(Path))
        {
            return null;
        }

        var parsed = Read(disk);
        if (parsed is not TomlResult.Parsed { Root: var root })
        {
            return $"{Path}: {((TomlResult.Failed)parsed).Error}";
        }

        foreach (var entry in root.Entries)
        {
            if (Apply(server, entry.Key, entry.Value) is { } problem)
            {
                return $"{Path}: {entry.At}: {problem}";
            }

            var name = ConfigTable.SharedNameOf(ConfigTable.Find(entry.Key)!) ?? entry.Key;
            server.Shared.RewrittenAt[name] = VersionOf(disk);
        }

        return null;
    }

    /// <summary>The stored value of a parameter, for use before the server exists; null if none.</summary>
    internal static string? ValueOf(IDisk disk, string name) =>
        disk.Exists(Path) && Read(disk) is TomlResult.Parsed { Root: var root }
            ? root.Entries.Where(entry => entry.Key == name).Select(entry => (entry.Value as TomlValue.Text)?.Value)
                .FirstOrDefault()
            : null;

    /// <summary>The <see cref="Version"/> in the file, which must exist; 0 if it has none.</summary>
    internal static ulong VersionOf(IDisk disk) => ReadText(disk).Split('\n' + VersionLine) is [_, var rest, ..]
        && ulong.TryParse(rest.Split('\n')[0], CultureInfo.InvariantCulture, out var version) ? version : 0;

    /// <summary>Stores one value, or removes it if it is null, and keeps the others; durable on return.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    internal void Keep(string name, string? value)
    {
        var lines = (disk.Exists(Path) ? ReadText(disk) : Head).TrimEnd('\n').Split('\n')
            .Where(line => line.Split('=')[0].Trim() != name);
        Replace(string.Join('\n', lines) + '\n' + (value is null ? "" : $"{name} = {TomlText.Quote(value)}\n"));
    }

    /// <summary>Replaces the file; durable on return.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    internal void Write(IReadOnlyList<KeyValuePair<string, string>> values)
    {
        var text = new StringBuilder(Head).Append(Version > 0 ? $"{VersionLine}{Version}\n" : "");
        foreach (var (name, value) in values)
        {
            text.Append(name).Append(" = ").Append(TomlText.Quote(value)).Append('\n');
        }

        Replace(text.ToString());
    }

    private void Replace(string text)
    {
        const string temporary = Path + ".tmp";
        using (var file = disk.Open(temporary, create: true))
        {
            var bytes = Encoding.UTF8.GetBytes(text);
            file.Truncate(0);
            file.Write(0, bytes);
            file.Sync();
        }

        disk.Rename(temporary, Path);
        disk.SyncDirectory("");
    }

    private static string ReadText(IDisk disk)
    {
        using var file = disk.Open(Path, create: false);
        var bytes = new byte[Math.Min(file.Length, MaxBytes)];
        return Encoding.UTF8.GetString(bytes.AsSpan(0, file.Read(0, bytes)));
    }

    private static TomlResult Read(IDisk disk)
    {
        var text = ReadText(disk);
        var blank = new string(' ', Newer.Length); // Errors keep their columns.
        return TomlTable.Parse(text.Replace('\n' + Newer, '\n' + blank, StringComparison.Ordinal));
    }

    private static string? Apply(KeyValueServer server, string name, TomlValue value)
    {
        if (ConfigTable.Find(name) is not { Apply: not null } parameter)
        {
            return NearestKey.Explain(name, ConfigTable.All.Where(known => known.Apply is not null).Select(known => known.Name));
        }

        if (value is not TomlValue.Text text)
        {
            return $"{name} must be a string, as CONFIG SET takes it";
        }

        if (parameter.Check(server, text.Value) is { } problem)
        {
            if (!parameter.WasUnchecked)
            {
                return $"{name}: {problem}";
            }

            server.Warn($"{Path}: {name} is ignored: {problem}");
            return null;
        }

        parameter.Set(server, text.Value);
        server.Settings.Changed.Add(parameter.Name);
        return null;
    }
}
