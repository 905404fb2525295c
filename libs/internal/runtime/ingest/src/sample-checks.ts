/** Validates the hosts, key sizes and timestamps of decoded samples. Tested by sample-writer.spec.ts. */
import { Fault, isSystemHost } from '@ringwatch/kernel';
import { checkHostId, DEFAULT_LIMITS, LIMITS_CEILING, preview, type Limits } from '@ringwatch/metrics';
import { HostSamples, isShortenedHost, keyTooLongFault, SAMPLE_KEY_BYTES_MAX } from '@ringwatch/samples';
import type { IngestSettings } from './ports.ts';
import { reservedHostFault, type HostPolicy } from './request-writer.ts';
import type { SampleRefusals } from './sample-refusals.ts';

export interface SampleCheckOptions {
  readonly limits: Limits;
  readonly settings: Pick<IngestSettings, 'keptMsMin' | 'keptMsOf' | 'isRestoring'>;
  /** The wall clock, to which `limits` refer. */
  readonly nowMs: number;
  /** The time from which retention is measured. */
  readonly retentionNowMs: number;
  readonly policy: HostPolicy | undefined;
  /** Rules may derive series from system hosts. */
  readonly isDerived: boolean;
  /** False before cluster version 8. */
  readonly acceptsLongSeries: boolean;
  /** Whether the label of histogram parts is refused. */
  readonly refusesParts?: boolean;
}

const VERSION_7_KEY_BYTES_MAX = 4_096;
const FINALISE = 'requires cluster version 8; upgrade all brokers and run ringwatch finalise';

/** Returns the valid samples of a host, and records the others in `refusals`. */
export function validSamplesOf(
  host: HostSamples,
  options: SampleCheckOptions,
  refusals: SampleRefusals,
): HostSamples | undefined {
  const { hostId, keys, timesMs, values } = host;
  const hostFault = hostFaultOf(hostId, options);
  if (hostFault !== undefined) {
    refusals.add(hostId, host.size, () => ofSeries(keys[0] as string, hostFault));
    return undefined;
  }
  const { limits, nowMs, retentionNowMs, settings } = options;
  const keyBytesMax = options.acceptsLongSeries ? SAMPLE_KEY_BYTES_MAX : VERSION_7_KEY_BYTES_MAX;
  const newestMs = nowMs + limits.futureMaxMs;
  const acceptedMs = Math.max(0, nowMs - limits.pastMaxMs);
  const isValid = (i: number, oldestMs: number): boolean => {
    const timeMs = timesMs[i] as number;
    return (
      timeMs >= oldestMs &&
      timeMs <= newestMs &&
      Number.isInteger(timeMs) &&
      fits(keys[i] as string, keyBytesMax)
    );
  };
  const recentMs = Math.max(acceptedMs, retentionNowMs - settings.keptMsMin);
  let position = 0;
  while (position < keys.length && isValid(position, recentMs)) position++;
  if (position === keys.length) return host;

  const oldestMs = Math.max(acceptedMs, retentionNowMs - settings.keptMsOf(hostId));
  const valid = new HostSamples(hostId);
  for (const [i, key] of keys.entries()) {
    const timeMs = timesMs[i] as number;
    if (isValid(i, oldestMs)) valid.add(key, timeMs, values[i] as number, host.isStaleAt(i));
    else {
      const faultOf = (): Fault =>
        fits(key, keyBytesMax)
          ? ofSeries(key, timeFault(timeMs, oldestMs > acceptedMs, options))
          : keyFault(key);
      refusals.add(hostId, 1, faultOf, i);
    }
  }
  return valid.size > 0 ? valid : undefined;
}

function hostFaultOf(hostId: string, options: SampleCheckOptions): Fault | undefined {
  if (isSystemHost(hostId) && !options.isDerived) return reservedHostFault();
  return checkDerivedHostId(hostId, options) ?? options.policy?.hostFault?.(hostId);
}

/** A sender does not choose the host id of a series, so `hostIdBytesMax` applies only if it was lowered. */
function checkDerivedHostId(
  hostId: string,
  { limits, acceptsLongSeries }: SampleCheckOptions,
): Fault | undefined {
  if (acceptsLongSeries)
    return checkHostId(
      hostId,
      limits.hostIdBytesMax < DEFAULT_LIMITS.hostIdBytesMax ? limits : LIMITS_CEILING,
    );
  if (!isShortenedHost(hostId)) return checkHostId(hostId, limits);
  const detail = `a host label of more than ${LIMITS_CEILING.hostIdBytesMax} bytes ${FINALISE}`;
  return new Fault('invalid_argument', detail, { reason: 'host_id_invalid' });
}

function fits(key: string, bytesMax: number): boolean {
  return key.length * 3 <= bytesMax || Buffer.byteLength(key) <= bytesMax;
}

function keyFault(key: string): Fault {
  if (!fits(key, SAMPLE_KEY_BYTES_MAX)) return keyTooLongFault(key);
  const detail = `a key of more than ${VERSION_7_KEY_BYTES_MAX} bytes ${FINALISE}`;
  return ofSeries(key, new Fault('invalid_argument', detail, { reason: 'series_key_too_long' }));
}

function timeFault(timeMs: number, isRetention: boolean, { limits, nowMs }: SampleCheckOptions): Fault {
  const fault = (reason: string, problem: string): Fault =>
    new Fault('out_of_range', `the timestamp ${timeMs} ms is ${problem}`, { reason });
  if (!Number.isInteger(timeMs)) return fault('timestamp_invalid', 'not a whole number of Unix milliseconds');
  if (timeMs > nowMs) {
    const problem = `more than ${limits.futureMaxMs / 1_000} s in the future; check the sender's clock`;
    return fault('timestamp_in_future', problem);
  }
  const problem = isRetention
    ? 'older than the retention of its host'
    : `more than ${limits.pastMaxMs / 1_000} s in the past; raise limits.pastMaxMs to accept it`;
  return fault('timestamp_too_old', problem);
}

function ofSeries(key: string, { code, reason, detail }: Fault): Fault {
  return new Fault(code, `series ${preview(key, 300)}: ${detail}`, { reason });
}
