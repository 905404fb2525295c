/** The environment file and the secrets of the backup job. */
import type { Backup, Files, Inventory } from '../inventory/inventory.ts';
import { backupNameOf, type Secrets } from '../secrets/secrets.ts';
import { listClientVariables } from './addresses.ts';
import { ProcessFolder } from './process-folder.ts';
import { GENERATED, toLines } from './quote.ts';

export function createBackupFiles(inventory: Inventory, secrets: Secrets, backup: Backup): Files {
  const name = backupNameOf(backup.machine);
  const folder = new ProcessFolder('backup', secrets.certificateOf({ role: 'operator', name }));
  const variables = {
    BACKUP_DESTINATION: backup.destination,
    BACKUP_KEEP: backup.keep,
    ...listClientVariables(inventory),
    RINGWATCH_CERTIFICATES: folder.path,
    RINGWATCH_TOKEN_FILE: folder.add('backup.token', secrets.tokenOf(name)),
    RINGWATCH_S3_ENDPOINT: backup.s3Endpoint,
    RINGWATCH_S3_REGION: backup.s3Region,
    RINGWATCH_S3_CREDENTIAL_SOURCE: backup.credentialSource,
    RINGWATCH_S3_CREDENTIALS_FILE: backup.credentials && folder.add('s3.credentials', backup.credentials),
  };
  // The formats of these values allow no character that systemd interprets.
  const lines = Object.entries(variables).flatMap(([key, value]) => (value ? [`${key}=${value}`] : []));
  return new Map([...folder.files, ['backup.env', toLines([GENERATED, ...lines])]]);
}
