using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Store;

/// <summary>Readers take no lock: what they see while points are written, sealed and trimmed on other threads must be whole commits all the same.</summary>
public class ConcurrentReaderTests
{
    private const int Series = 3;

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public async Task Readers_beside_the_writer_see_whole_commits_and_never_fewer_than_before()
    {
        using var world = SeriesWorld.Open();
        using var pump = new TimeSeriesPump(
            world.Store, new(), () => SeriesWorld.At(1), () => long.MaxValue, failure => throw failure);
        var done = false;
        var readers = Enumerable.Range(0, 2).Select(_ => Task.Run(() => Look(world.Store, () => Volatile.Read(ref done)), TestContext.Current.CancellationToken)).ToArray();
        for (var time = 0; time < Soak.Times(600, 50_000); time++)
        {
            var batch = world.Batch([.. Enumerable.Range(0, Series).Select(series => $"m,host={series} f={time},s=text{time} {time}")]);
            Assert.Equal(Series, Assert.IsType<WriteResult.Stored>(await pump.MergeAsync(SeriesWorld.Database, "", batch, 1)).Written);
        }

        Volatile.Write(ref done, true);
        await Task.WhenAll(readers);
    }

    private static void Look(TimeSeriesStore store, Func<bool> isDone)
    {
        for (var (seen, last) = (0, false); !last;)
        {
            last = isDone();
            using var reader = store.Read();
            if (reader.Find(reader.Find(SeriesWorld.Database)!.Default!, "m") is not { } measurement)
            {
                continue;
            }

            var counts = reader.Select(measurement).SelectMany(series => measurement.Fields.Select(field => Count(reader, series, field))).ToList();
            Assert.Equal(2 * Series, counts.Count);
            Assert.All(counts, count => Assert.Equal(counts[0], count));
            Assert.True(counts[0] >= seen, $"{seen} commits were visible, and now {counts[0]}");
            seen = counts[0];
        }
    }

    /// <summary>Time is the number of the commit and the value: none may be missing or mixed up.</summary>
    private static int Count(StoreReader reader, Series series, Field field)
    {
        using var cursor = reader.Open(series, field, long.MinValue, long.MaxValue);
        var next = 0;
        while (cursor.MoveNext())
        {
            for (var i = 0; i < cursor.Count; i++, next++)
            {
                Assert.Equal(next, cursor.Times[i]);
                Assert.True(field.Name == "f" ? cursor.Floats[i] == next : cursor.Text(i).SequenceEqual(System.Text.Encoding.UTF8.GetBytes($"text{next}")));
            }
        }

        return next;
    }
}
