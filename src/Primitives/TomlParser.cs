using Tomlyn.Syntax;
using Name = (string Text, int Offset);

namespace Trefoil.Primitives;

/// <summary>Builds tables from Tomlyn's syntax tree, and checks that each key and table is defined once.</summary>
/// <remarks>
/// The tree of a malformed text has gaps. The walk skips them and goes on after its own errors too, because
/// <see cref="TomlSyntax"/> keeps only the error that comes first in the text.
/// </remarks>
internal sealed class TomlParser(string text)
{
    /// <summary>The longest text, in characters; a longer one is refused.</summary>
    public const int MaxLength = 4 << 20;

    private readonly TomlSyntax _syntax = new(text);
    private readonly TomlTable _root = new(new TomlLocation(1, 1));
    private readonly Dictionary<TomlTable, Origin> _origins = [];

    /// <summary>How a table was created decides what may still add to it (TOML 1.0, "Table" and "Keys").</summary>
    private enum Origin
    {
        Inline,
        Implicit,
        Header,
        Dotted,
    }

    public TomlResult Run()
    {
        if (_syntax.Parse() is { } document)
        {
            Fill(_root, document.KeyValues);
            foreach (var section in document.Tables)
            {
                Fill(Open(section), section.Items);
            }
        }

        return _syntax.Error is { } error ? new TomlResult.Failed(error) : new TomlResult.Parsed(_root);
    }

    private TomlTable? Open(TableSyntaxBase header)
    {
        if (_syntax.Names(header.Name) is not [.., var last] names
            || Descend(_root, names, Origin.Implicit) is not { } parent)
        {
            return null;
        }

        var (at, existing) = (_syntax.At(header.Span.Offset), parent[last.Text]);
        if (header is TableArraySyntax)
        {
            // Only an array of tables is a list, so only it can grow.
            existing ??= Add(parent, last, new TomlValue.Array(at, new List<TomlValue>()));
            if (existing is not TomlValue.Array { Items: List<TomlValue> tables })
            {
                return Refuse(last, $"'{last.Text}' is already defined and is no array of tables");
            }

            var table = new TomlTable(at);
            tables.Add(new TomlValue.Table(table));
            return table;
        }

        if (existing is null)
        {
            return Create(parent, last, at, Origin.Header);
        }

        if (existing is not TomlValue.Table { Value: var known } || OriginOf(known) != Origin.Implicit)
        {
            return Refuse(last, $"the table '{last.Text}' is already defined: "
                + $"write it once, or [[{last.Text}]] for each of several");
        }

        _origins[known] = Origin.Header;
        return known;
    }

    private void Fill(TomlTable? table, IEnumerable<KeyValueSyntax?> pairs)
    {
        foreach (var pair in pairs)
        {
            if (table is null || pair?.EqualToken is null || _syntax.Names(pair.Key) is not [.., var last] names
                || Descend(table, names, Origin.Dotted) is not { } parent)
            {
                return;
            }

            if (parent.Find(last.Text) is { } earlier)
            {
                Refuse(last, $"the key '{last.Text}' is already defined at {earlier.At}: keep one");
            }
            else if (Value(pair.Value) is { } value)
            {
                Add(parent, last, value);
            }
        }
    }

    /// <summary>Walks through all but the last name of a header or a dotted key, and creates missing tables.</summary>
    private TomlTable? Descend(TomlTable table, List<Name> names, Origin way)
    {
        foreach (var name in names.SkipLast(1))
        {
            switch (table[name.Text])
            {
                case null:
                    table = Create(table, name, _syntax.At(name.Offset), way);
                    break;
                case TomlValue.Table child when way == Origin.Implicit && OriginOf(child.Value) != Origin.Inline:
                    table = child.Value;
                    break;
                case TomlValue.Table child when OriginOf(child.Value) is Origin.Implicit or Origin.Dotted:
                    _origins[table = child.Value] = Origin.Dotted;
                    break;
                case TomlValue.Array { Items: List<TomlValue> tables } when way == Origin.Implicit:
                    table = ((TomlValue.Table)tables[^1]).Value;
                    break;
                default:
                    return Refuse(name, $"'{name.Text}' is already defined and cannot be extended");
            }
        }

        return table;
    }

    private TomlValue? Value(ValueSyntax? value)
    {
        switch (value)
        {
            case ArraySyntax array:
                var items = array.Items.Select(item => Value(item.Value)).OfType<TomlValue>().ToArray();
                return new TomlValue.Array(_syntax.At(array.Span.Offset), items);
            case InlineTableSyntax inline:
                var table = new TomlTable(_syntax.At(inline.Span.Offset));
                Fill(table, inline.Items.Select(item => item.KeyValue));
                return new TomlValue.Table(table);
            default:
                return value is null ? null : _syntax.Scalar(value);
        }
    }

    private Origin OriginOf(TomlTable table) => _origins.GetValueOrDefault(table, Origin.Inline);

    private TomlTable Create(TomlTable parent, Name name, TomlLocation at, Origin origin)
    {
        var table = new TomlTable(at);
        _origins[table] = origin;
        Add(parent, name, new TomlValue.Table(table));
        return table;
    }

    private TomlValue Add(TomlTable table, Name name, TomlValue value)
    {
        table.Add(new TomlEntry(name.Text, _syntax.At(name.Offset), value));
        return value;
    }

    private TomlTable? Refuse(Name name, string message)
    {
        _syntax.Fail(name.Offset, message);
        return null;
    }
}
