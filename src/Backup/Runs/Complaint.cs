using Trefoil.Backup.Repository;

namespace Trefoil.Backup.Runs;

/// <summary>Tells of a lasting failure when it begins, once a minute, and when it ends.</summary>
internal sealed class Complaint(BackupRepository repository, string failing, string recovered)
{
    private long? _saidAt;

    public void Fail(string detail)
    {
        if (_saidAt is not { } at || repository.Time.GetElapsedTime(at) >= TimeSpan.FromMinutes(1))
        {
            _saidAt = repository.Time.GetTimestamp();
            repository.Say($"{failing} {detail}");
        }
    }

    public void Clear()
    {
        if (_saidAt is not null)
        {
            _saidAt = null;
            repository.Say(recovered);
        }
    }
}
