using Trefoil.Storage.Files;

namespace Trefoil.Backup.Models;

/// <summary>An <see cref="IModelBackup"/> whose changes come from WALs, which the nodes hold for the archive.</summary>
internal interface ILoggedModel
{
    /// <summary>How far a cursor that is not empty has passed each log.</summary>
    IEnumerable<StoredLog> LogsIn(ReadOnlyMemory<byte> cursor);
}
