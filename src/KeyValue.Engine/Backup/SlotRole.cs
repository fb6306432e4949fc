namespace Trefoil.KeyValue.Backup;

/// <summary>What a shard is to a slot. The numbers are stored in backups.</summary>
internal enum SlotRole : byte
{
    /// <summary>It does not serve the slot. It may hold keys of an atomic migration.</summary>
    None = 0,

    Owner = 1,

    /// <summary>It serves the keys that <c>MIGRATE</c> has brought.</summary>
    Importer = 2,
}
