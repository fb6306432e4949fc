using System.Runtime.InteropServices;

namespace Trefoil.Storage.Ordered;

/// <summary>A sorted file of RocksDB.</summary>
/// <param name="Name">Without its directory.</param>
/// <param name="Level">0 for the newest data. Tables of any other level do not overlap each other.</param>
/// <param name="Keys">Its first and last key.</param>
/// <param name="Bytes">Its size.</param>
internal readonly record struct RocksTable(string Name, int Level, KeyRange Keys, long Bytes)
{
    /// <summary>The tables that hold a store's data now.</summary>
    public static unsafe List<RocksTable> AllOf(RocksHandle store)
    {
        var files = RocksNative.LiveFiles(store);
        List<RocksTable> tables = [];
        for (var file = 0; file < RocksNative.LiveFileCount(files); file++)
        {
            var name = Path.GetFileName(Marshal.PtrToStringUTF8(RocksNative.LiveFileName(files, file))!);
            var first = new Span<byte>(RocksNative.LiveFileFirstKey(files, file, out var length), (int)length);
            var last = new Span<byte>(RocksNative.LiveFileLastKey(files, file, out length), (int)length);
            var (level, bytes) = (RocksNative.LiveFileLevel(files, file), (long)RocksNative.LiveFileSize(files, file));
            tables.Add(new(name, level, new(first.ToArray(), last.ToArray()), bytes));
        }

        RocksNative.DestroyLiveFiles(files);
        return tables;
    }
}
