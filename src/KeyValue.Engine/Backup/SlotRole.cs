namespace Trefoil.KeyValue.Engine.Backup;

/// <summary>A shard's role for a slot. The numbers are stored in backups.</summary>
internal enum SlotRole : byte
{
    /// <summary>It does not serve the slot. It may hold keys of an atomic migration.</summary>
    None = 0,

    Owner = 1,

    /// <summary>It serves the keys received through <c>MIGRATE</c>.</summary>
    Importer = 2,
}
