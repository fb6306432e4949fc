namespace Trefoil.KeyValue.Engine.Streams;

/// <summary>An item of a <see cref="SharedTree{TKey, TItem}"/>, which may own reference-counted memory.</summary>
internal interface ITreeItem<out TKey>
{
    TKey Key { get; }

    /// <summary>The item was copied, and both copies now own what it points to.</summary>
    void Retain();

    void Release();

    /// <summary>Defragments the memory that the item owns. False if the step ended first.</summary>
    bool Defragment(ref DefragmentStep step, int depth);
}
