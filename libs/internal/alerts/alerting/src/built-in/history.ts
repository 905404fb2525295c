/** The rules about history that is lost, or that will be lost without an operator. */
import { BROKER, latest, MINUTE, worstOf, type Definition } from './definition.ts';

const STORAGE = 'storage {{ $labels.storage }}';
const DURATION = '{{ $value | humanizeDuration }}';
const lossesBy = (cause: string): string =>
  worstOf(`ringwatch_history_loss_timestamp_seconds{cause="${cause}"}`, 'storage');

const EFFECTIVE_RETENTION = latest('ringwatch_retention_effective_seconds');
const STORE_USED = `${latest('ringwatch_store_bytes')} / ${latest('ringwatch_store_limit_bytes')}`;
const EVICTING = `${latest('ringwatch_store_evicting')} > 0`;
const SIZE_REMEDY =
  'Enlarge the disk, raise --store-bytes-max (RINGWATCH_STORE_BYTES_MAX) if it is set, ' +
  'send fewer samples, or lower historyRetentionMs to fit and run ringwatch retention apply.';

export const HISTORY: readonly Definition[] = [
  {
    name: 'RingwatchHistoryLost',
    expression: lossesBy('lost'),
    forMs: 0,
    severity: 'critical',
    summary: `History up to {{ $value | humanizeTimestamp }} is lost from ${STORAGE}; see ringwatch losses`,
    description:
      'Queries of that time are partial, and rules that read it cannot resolve their alerts. Check the ' +
      'persistence of the store, and restore a backup if you have one. Then run `ringwatch losses accept`.',
  },
  {
    name: 'RingwatchHistoryCorrupt',
    expression: lossesBy('corrupt'),
    forMs: 0,
    severity: 'critical',
    summary: `A query found corrupt history in ${STORAGE}; see ringwatch losses`,
    description:
      'Queries of that data are partial, and rules that read it cannot resolve their alerts. Check the ' +
      'disk, or the programs that write to Redis. Then run `ringwatch losses accept`.',
  },
  {
    name: 'RingwatchHistoryStranded',
    expression: lossesBy('stranded'),
    forMs: 0,
    severity: 'warning',
    summary: `A route change has left history behind in ${STORAGE}; see ringwatch losses`,
    description:
      'Queries stop reading that storage cluster after one retention, which loses its hourly rollups. Run ' +
      '`ringwatch store move`, or give them up with `ringwatch losses accept`.',
  },
  {
    // An overnight stop is held too, but puts little of the default retention at stake.
    name: 'RingwatchDeletionHeld',
    expression:
      `${latest('ringwatch_clock_hold_remaining_seconds')} and ` +
      `(${latest('ringwatch_clock_jump_seconds')} > 86400 or ` +
      `${latest('ringwatch_clock_held_seconds')} > ${latest('ringwatch_retention_seconds')} / 4)`,
    forMs: 0,
    severity: 'warning',
    summary: `Broker ${BROKER} has an unconfirmed date, and deletes history by that date in ${DURATION}`,
    description:
      'The broker was down for a long time, or its clock has jumped ahead. Check the date that `ringwatch ' +
      'clock` shows. If it is wrong, correct the clock before the deadline. Otherwise run `ringwatch clock ' +
      'confirm` with the date.',
  },
  {
    // The estimate is too high after the ingest rate has risen, so a nearly full store also fires.
    name: 'RingwatchStoreFillingUp',
    expression:
      `${EFFECTIVE_RETENTION} and (${STORE_USED} > 0.9 or ` +
      `${STORE_USED} > 0.5 and ${EFFECTIVE_RETENTION} < ${latest('ringwatch_retention_seconds')}) ` +
      `unless ${EVICTING}`,
    forMs: MINUTE,
    severity: 'warning',
    summary: `The store of broker ${BROKER} approaches its size limit, and will hold about ${DURATION}`,
    description: `At the limit, the store drops its oldest history. ${SIZE_REMEDY}`,
  },
  {
    name: 'RingwatchHistoryEvicted',
    expression: `${EFFECTIVE_RETENTION} and ${EVICTING}`,
    forMs: 0,
    severity: 'warning',
    summary: `The store of broker ${BROKER} is full, and keeps only about ${DURATION} of history`,
    description: `Older data remains only as hourly rollups. ${SIZE_REMEDY}`,
  },
  {
    name: 'RingwatchBackupOverdue',
    expression:
      `${worstOf('ringwatch_backup_age_seconds', 'destination')} > ` +
      `1.5 * ${worstOf('ringwatch_backup_interval_seconds', 'destination')}`,
    forMs: 0,
    severity: 'warning',
    summary: `No scheduled backup to {{ $labels.destination }} has completed for ${DURATION}`,
    description:
      'A restore would lack the data since the last backup. Check the output of the backup command. If ' +
      'these backups have ended on purpose, run `ringwatch store backups unschedule`.',
  },
  {
    // A failed build is retried at least every 10 minutes.
    name: 'RingwatchRollupsFailing',
    expression: 'increase(ringwatch_rollup_errors_total[12m]) > 2',
    forMs: MINUTE,
    severity: 'warning',
    summary: `Broker ${BROKER} cannot build hourly rollups`,
    description:
      "Hours without rollups are lost when their retention ends. The broker's log names the error, and the " +
      'broker retries until it is corrected.',
  },
];
