using Trefoil.Primitives;

namespace Trefoil.Wire.Rdb;

/// <summary>The field names that hashes of Redis 8.10 share, each behind its length.</summary>
internal sealed record HashTemplate(ulong Count, byte[] Names);

/// <summary>Hashes that have their field names in a template, and only their values with the key.</summary>
/// <remarks>
/// <code>
/// opcode 242  id, count, names
/// type 29     fields, listpack of an unused id and the values     fields = 0, listpack of names
/// type 30     listpack of the id and the values                          | 1, count, names
/// type 31     fields, values
/// type 32     id, values
/// </code>
/// </remarks>
internal ref partial struct RdbReader
{
    private const ulong PackedNames = 0;
    private const ulong CountedNames = 1;

    private readonly bool IsTemplated => _type is >= RdbType.RedisTemplatePacked and <= RdbType.RedisTemplateShared;

    /// <summary>Reads what follows <see cref="RdbOpcode.HashTemplate"/>.</summary>
    internal void DefineTemplate()
    {
        (_type, _left, _inPacked) = (RdbType.List, 0, false);
        if (TryCount(out var id) && ReadNames(CountedNames) is { } template && !(Templates ??= []).TryAdd(id, template))
        {
            Fail("a hash template that is defined twice");
        }
    }

    private bool TryBeginTemplated()
    {
        var isShared = RdbType.NeedsTemplate(_type);
        var isPacked = _type is RdbType.RedisTemplatePacked or RdbType.RedisTemplatePackedShared;
        var template = !isShared && TryCount(out var form) ? ReadNames(form) : null;
        var id = 0UL;
        var hasValues = isPacked ? TryPackedId(out id) : !isShared || TryCount(out id);
        template = isShared ? Templates?.GetValueOrDefault(id) : template;
        if (!hasValues || template is null)
        {
            return Fail("a hash whose template is missing");
        }

        _names = new ByteReader(template.Names);
        _left = isPacked ? 0 : template.Count;
        return true;
    }

    private bool TryPackedId(out ulong id)
    {
        id = 0;
        if (!TryPacked(PackedForm.Listpack) || !TryPackedElement(out _, out var number, out var isNumber))
        {
            return false;
        }

        id = (ulong)number;
        return isNumber;
    }

    private HashTemplate? ReadNames(ulong form)
    {
        _ = form switch
        {
            PackedNames => TryPacked(PackedForm.Listpack),
            CountedNames => TryElements(1, 1),
            _ => Fail("a hash template of unknown form"),
        };
        var (names, count) = (new ByteWriter(), 0UL);
        while (Failure is null && TryNext(out var name) && FitsTemplate(names.Length + name.Length))
        {
            names.Bytes(name);
            count++;
        }

        return Failure is null ? new HashTemplate(count, names.ToArray()) : null;
    }

    private bool FitsTemplate(int bytes) => bytes <= MaxString || Fail("a hash template beyond the limit");

    private bool TryNextTemplated(out ReadOnlySpan<byte> field, out ReadOnlySpan<byte> value)
    {
        field = default;
        var hasValue = TryNext(out value);
        if (hasValue != _names.Remaining > 0)
        {
            return Fail("a hash whose values do not match its template");
        }

        field = hasValue ? _names.Bytes(MaxString) : default;
        return hasValue;
    }
}
