/** Adds the label `device` to the series of file systems, from the mount series of the same reports. */
import type { Labels, Series } from '@ringwatch/promql';
import { withLabels } from '@ringwatch/promql/internal';
import { mountOf } from '../../model/alias-selector.ts';
import { unionOf, withoutSpans, type Span } from './time-spans.ts';

interface Period extends Span {
  /** Undefined for the reports of an agent that sends no mount series. */
  readonly device: string | undefined;
}

export class MountDevices {
  readonly #byMount: ReadonlyMap<string, Series[]>;

  /** @param wanted the labels of the series that will be split. Other mounts are not kept. */
  constructor(wanted: readonly Labels[]) {
    this.#byMount = new Map(wanted.map((labels) => [mountOf(labels), []]));
  }

  add(mount: Series): void {
    this.#byMount.get(mountOf(mount.labels))?.push(mount);
  }

  /** Returns a series for each device that the file system has had, without the `hidden` spans. */
  split(series: Series, hidden: readonly Span[]): Series[] {
    const periods = periodsOf(series, this.#byMount.get(mountOf(series.labels)) ?? []);
    return Array.from(new Set(periods.map(({ device }) => device)), (device) => {
      const labels = device === undefined ? series.labels : withLabels(series.labels, [['device', device]]);
      const others = periods.filter((period) => period.device !== device);
      return withoutSpans({ ...series, labels }, unionOf(others, hidden));
    });
  }
}

function periodsOf({ timestamps, stale }: Series, mounts: readonly Series[]): Period[] {
  const periods: Period[] = [];
  const cursors = mounts.map((mount) => ({ mount, next: 0 }));
  for (let row = 0; row < timestamps.length; row++) {
    // The end of a series belongs to its last device.
    if (stale?.[row] === 1) continue;
    const timeMs = timestamps[row] as number;
    const device = deviceAt(cursors, timeMs);
    const last = periods.at(-1);
    if (last !== undefined && last.device === device) continue;
    if (last !== undefined) last.toMs = timeMs;
    periods.push({ device, fromMs: timeMs, toMs: Infinity });
  }
  return periods;
}

/** Call it with ascending times. */
function deviceAt(
  cursors: readonly { readonly mount: Series; next: number }[],
  timeMs: number,
): string | undefined {
  for (const cursor of cursors) {
    const { timestamps, labels } = cursor.mount;
    while ((timestamps[cursor.next] ?? Infinity) < timeMs) cursor.next++;
    if (timestamps[cursor.next] === timeMs) return labels['device'];
  }
  return undefined;
}
