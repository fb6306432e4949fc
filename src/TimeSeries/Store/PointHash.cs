using System.Runtime.InteropServices;
using System.Text;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>What nodes compare instead of points. Names are hashed, for each store numbers its series by itself; the same for ever.</summary>
internal static class PointHash
{
    /// <summary>A retention policy of a database.</summary>
    public static ulong OfPolicy(string database, string policy) => Hash64.Of(Encoding.UTF8.GetBytes($"{database}\0{policy}"));

    /// <summary>A series of a policy. Two may share one number, and are compared together then.</summary>
    /// <param name="policy">Of <see cref="OfPolicy"/>.</param>
    /// <param name="id"><see cref="SeriesKey.IdOf"/> its key.</param>
    public static long OfSeries(ulong policy, ulong id) => (long)Of([policy, id]);

    /// <summary>A field of a series.</summary>
    internal static ulong OfColumn(long series, Field field) => Of([(ulong)series, Hash64.Of(field.Utf8), (ulong)field.Type]);

    /// <summary>A value of it.</summary>
    /// <param name="column">Of <see cref="OfColumn"/>.</param>
    /// <param name="timeNs">When.</param>
    /// <param name="value">Its bits; of a text its hash.</param>
    /// <param name="version">Of the value.</param>
    internal static ulong OfValue(ulong column, long timeNs, ulong value, ulong version) =>
        Hash64.Of(column, (ulong)timeNs, value, version);

    private static ulong Of(ReadOnlySpan<ulong> words) => Hash64.Of(MemoryMarshal.AsBytes(words));
}
