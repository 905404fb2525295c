/** Validates the hosts, key sizes and timestamps of decoded samples. Tested by sample-writer.spec.ts. */
import { Fault, isSystemHost } from '@ringwatch/kernel';
import { checkHostId, DEFAULT_LIMITS, LIMITS_CEILING, preview, type Limits } from '@ringwatch/metrics';
import { HostSamples, keyTooLongFault, SAMPLE_KEY_BYTES_MAX } from '@ringwatch/samples';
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
  /** Whether the label of histogram parts is refused. */
  readonly refusesParts?: boolean;
}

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
  const newestMs = nowMs + limits.futureMaxMs;
  const acceptedMs = Math.max(0, nowMs - limits.pastMaxMs);
  const isValid = (i: number, oldestMs: number): boolean => {
    const timeMs = timesMs[i] as number;
    return timeMs >= oldestMs && timeMs <= newestMs && Number.isInteger(timeMs) && fits(keys[i] as string);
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
        fits(key) ? ofSeries(key, timeFault(timeMs, oldestMs > acceptedMs, options)) : keyTooLongFault(key);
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
function checkDerivedHostId(hostId: string, { limits }: SampleCheckOptions): Fault | undefined {
  const isLowered = limits.hostIdBytesMax < DEFAULT_LIMITS.hostIdBytesMax;
  return checkHostId(hostId, isLowered ? limits : LIMITS_CEILING);
}

function fits(key: string): boolean {
  return key.length * 3 <= SAMPLE_KEY_BYTES_MAX || Buffer.byteLength(key) <= SAMPLE_KEY_BYTES_MAX;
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
