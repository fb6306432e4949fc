using System.Text;
using Trefoil.Wire.Rdb;

namespace Trefoil.Unit.Wire.Rdb;

/// <summary>Hashes with templates, written from the format of Redis 8.10. No such server has checked them.</summary>
internal static class TemplateSamples
{
    public const int Version = 15;

    /// <summary>The keys "packed" and "plain" share template 7, and "text" is a string.</summary>
    public static byte[] File(ulong usedId = 7, int textBytes = 1)
    {
        using var rdb = new RdbWriter();
        rdb.Header(Version);
        rdb.Byte(242);
        rdb.Count(7);
        rdb.Count(2);
        Strings(rdb, "17", "name");
        rdb.SelectDb(0);
        rdb.ExpireTimeMs(4102444800000);
        rdb.Byte(30);
        Strings(rdb, "packed");
        Listpack(rdb, (long)usedId, "one", "ann");
        rdb.Byte(32);
        Strings(rdb, "plain");
        rdb.Count(usedId);
        Strings(rdb, "2", new string('b', textBytes));
        rdb.Byte(RdbType.String);
        Strings(rdb, "text", "v");
        rdb.End(0);
        return rdb.Written.ToArray();
    }

    /// <summary>A DUMP with the fields "17" and "name", as a text of one character per byte.</summary>
    public static string Payload(byte type, ulong form, params string[] values)
    {
        using var rdb = new RdbWriter();
        rdb.Byte(type);
        rdb.Count(form);
        if (form == 0)
        {
            Listpack(rdb, 17, "name");
        }
        else
        {
            rdb.Count(2);
            Strings(rdb, "17", "name");
        }

        if (type == 29)
        {
            Listpack(rdb, 3, values);
        }
        else
        {
            Strings(rdb, values);
        }

        byte[] payload = [.. rdb.Written, .. new byte[DumpPayload.FooterBytes]];
        DumpPayload.Seal(payload, Version);
        return Encoding.Latin1.GetString(payload);
    }

    private static void Strings(RdbWriter rdb, params string[] texts) =>
        Array.ForEach(texts, text => rdb.String(Encoding.ASCII.GetBytes(text)));

    private static void Listpack(RdbWriter rdb, long first, params string[] texts)
    {
        using var listpack = new ListpackWriter();
        listpack.Number(first);
        Array.ForEach(texts, text => listpack.Text(Encoding.ASCII.GetBytes(text)));
        listpack.MoveTo(rdb);
    }
}
