using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Unit.Wire.Rdb;

namespace Trefoil.Unit.Fuzz;

/// <summary>The stored forms of keys: records of the log, and snapshots.</summary>
internal static class KeyTargets
{
    private static readonly byte[] ClearAll = [0xff, 0xff];

    /// <summary>Records that are applied after some that make a key of each type.</summary>
    public static FuzzTarget Records()
    {
        var (keys, lsn) = (new Keyspace(), 0ul);
        byte[][] first =
        [
            ClearAll, Effect(EffectKind.SetString, "k", -1, "text"), Effect(EffectKind.SetField, "h", "f", "v"),
            Effect(EffectKind.PushTail, "l", "a"), Effect(EffectKind.PushHead, "l", "b"),
            Effect(EffectKind.AddMember, "s", "1"), Effect(EffectKind.SetScore, "z", 0, "m"),
        ];
        object[][] arguments = [["k"], [0, "m"], [0, 1], ["f", "v"], [-1, "\0\u0001a"]];
        return new(input =>
        {
            foreach (var record in first.Concat(LogTargets.Split(input).Where(record => !MayFillMemory(record))))
            {
                _ = EpochRecord.TryRead(record, out _, out _) || keys.Apply(++lsn, record);
            }
        })
        {
            Examples =
            [
                .. from kind in Enum.GetValues<EffectKind>()
                   from rest in arguments
                   select LogTargets.Join("khlsz".Select(key => Effect(kind, $"{key}", rest))),
            ],
        };
    }

    /// <summary>A file of version 3 has no checksum, and a later one may end in eight zeros instead.</summary>
    public static FuzzTarget Snapshots() => new(
        input =>
        {
            var disk = new MemoryDisk();
            disk.Replace("dump.rdb", input);
            using var workers = new ReplayWorkers(inPlace: true);
            SnapshotReader.Load(disk, "dump.rdb", new Keyspace(), workers);
        },
        "REDIS0003\u00fe\0\u00fb\u0001\0«\u00fd\0\0\0\u007f\u00f8\u0005\0\u0001a\u0001b»\u00f9\u0001"
            + "\u0004\u0001h\u0001\u0001f\u0001v\u0001\u0001l\u0001\u0001a\u0002\u0001s\u0001\u00c0\u0007"
            + "\u0003\u0001z\u0001\u0001m\u00031.5\u00ff",
        "REDIS0009\u00fa\u000btrefoil-lsn\u00015\u00fa\u000ctrefoil-slot\u000a15495 5 14"
            + "\u00fc\0\0\0\0\0\0\0\u007f\0\u0001a\u0001b\u00ff\0\0\0\0\0\0\0\0",
        "VALKEY080\u00f3\u0001j\u0001\u0001\u0005\u00f4\u0001\u0001\0\u00f7\u0001«\u0002\u0001»\0\u00ff",
        "REDIS0014\u00f3\u0001abcd«\u0005\u0001a»\0\0\u0001a\u0001b\u00ff")
    { Examples = [.. RdbSamples.All] };

    public static byte[] Effect(EffectKind kind, string key, params object[] arguments)
    {
        var writer = new EffectWriter();
        writer.Begin(0, kind, System.Text.Encoding.ASCII.GetBytes(key));
        foreach (var argument in arguments)
        {
            if (argument is int number)
            {
                writer.Number(number);
            }
            else
            {
                writer.Bytes(System.Text.Encoding.ASCII.GetBytes((string)argument));
            }
        }

        return writer.Written.ToArray();
    }

    /// <summary>SETRANGE at a high offset rightly takes up to 2 GiB for a record of 20 bytes.</summary>
    private static bool MayFillMemory(byte[] record) => Enumerable.Range(0, record.Length).Any(at =>
    {
        var reader = new ByteReader(record.AsSpan(at));
        if ((EffectKind)reader.Byte() != EffectKind.WriteRange)
        {
            return false;
        }

        reader.Raw((int)Math.Min(Math.Max(reader.Varint(), 1) - 1, int.MaxValue));
        return reader.UInt64() is > 1 << 16 and <= int.MaxValue;
    });
}
