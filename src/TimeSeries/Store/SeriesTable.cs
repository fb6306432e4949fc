namespace Trefoil.TimeSeries.Store;

/// <summary>Finds the series of one retention policy by their keys and shards. The links are in the series: a lookup touches a bucket and, nearly always, one series. For the writer only.</summary>
internal sealed class SeriesTable
{
    private const int AnyShard = -1;
    private Series?[] _buckets = new Series?[64];
    private int _linked;

    /// <summary>How many the policy has, with the cold ones: one whose points lie in several shards counts once.</summary>
    public int Count { get; set; }

    /// <summary>How many count against the limit. Cold ones take no memory, so they do not.</summary>
    public int Active => Math.Min(Count, _linked);

    /// <summary>The series with this key and id, in a shard or in any.</summary>
    public Series? Find(ReadOnlySpan<byte> key, ulong id, int shard = AnyShard)
    {
        var series = _buckets[Bucket(id)];
        while (series is not null && ((series.Shard != shard && shard != AnyShard) || !series.HasKey(key, id)))
        {
            series = series.Next;
        }

        return series;
    }

    public void Add(Series series)
    {
        if (_linked == _buckets.Length)
        {
            Grow();
        }

        Link(series);
        _linked++;
    }

    public void Remove(Series series)
    {
        ref var bucket = ref _buckets[Bucket(series.Id)];
        if (bucket == series)
        {
            bucket = series.Next;
        }
        else
        {
            var before = bucket!;
            while (before.Next != series)
            {
                before = before.Next!;
            }

            before.Next = series.Next;
        }

        _linked--;
        series.Next = null;
    }

    /// <summary>All of them, in no order that means anything.</summary>
    public IEnumerable<Series> All()
    {
        foreach (var bucket in _buckets)
        {
            for (var series = bucket; series is not null; series = series.Next)
            {
                yield return series;
            }
        }
    }

    private int Bucket(ulong id) => (int)id & (_buckets.Length - 1);

    private void Link(Series series)
    {
        ref var bucket = ref _buckets[Bucket(series.Id)];
        (series.Next, bucket) = (bucket, series);
    }

    private void Grow()
    {
        var old = _buckets;
        _buckets = new Series?[2 * old.Length];
        foreach (var bucket in old)
        {
            for (var series = bucket; series is not null;)
            {
                var next = series.Next;
                Link(series);
                series = next;
            }
        }
    }
}
