import { BackupRoutes, EXIT, Failure, type BackupSilence, type BrokerApi } from '@ringwatch/operator-client';

export interface RestoredSilences {
  /** The silences of the backup that are in force or pending now. */
  readonly count: number;
  /** One sentence for each silence that the brokers refused. */
  readonly gaps: readonly string[];
}

export async function restoreSilences(
  broker: BrokerApi,
  silences: readonly BackupSilence[],
): Promise<RestoredSilences> {
  const routes = new BackupRoutes(broker);
  const gaps: string[] = [];
  let count = 0;
  for (const silence of silences) {
    try {
      const { hasEnded } = await routes.restoreSilence(silence);
      if (!hasEnded) count++;
    } catch (error) {
      // After an outage, the restore must not go on to the rules.
      if (!(error instanceof Failure) || error.exitCode === EXIT.unavailable) throw error;
      gaps.push(`the silence ${silence.id} was not restored: ${error.message}`);
    }
  }
  return { count, gaps };
}
