namespace Trefoil.Backup.Repository;

/// <summary>What a step is about to do to a repository.</summary>
internal enum Intent
{
    /// <summary>Reads, lists or deletes, which leaves an empty repository empty.</summary>
    Read,

    /// <summary>Creates a lease or a marker, which has no content.</summary>
    Mark,

    Write,
}
