import type { JSX } from 'preact';
import { formatValue, type Unit } from '../format/units.ts';
import type { FleetHost } from './fleet-store.ts';
import type { GroupFrame } from './group-layout.ts';

export interface GroupFramesProps {
  readonly frames: readonly GroupFrame[];
  readonly unit: Unit;
  /** True if the host's value counts towards its group's average and maximum. */
  isCurrent(host: FleetHost): boolean;
}

/** The frames of the groups. Each title has the group's name, host count, average and maximum. */
export function GroupFrames({ frames, unit, isCurrent }: GroupFramesProps): JSX.Element {
  return (
    <>
      {frames.map(({ group: { title, hosts }, level, box }, i) => {
        const summary = summaryOf(hosts.filter(isCurrent), unit);
        const count = `${hosts.length} ${hosts.length === 1 ? 'host' : 'hosts'}`;
        const { x, y, width, height } = box;
        const style = { left: `${x}px`, top: `${y}px`, width: `${width}px`, height: `${height}px` };
        return (
          <div key={i} class={`group-frame level-${level}`} style={style}>
            <p class={`group-title level-${level}`} title={`${title}: ${count}. ${summary}`}>
              <Name text={title} hosts={hosts.length} />
              <small class="summary">{summary}</small>
            </p>
          </div>
        );
      })}
    </>
  );
}

function summaryOf(hosts: readonly FleetHost[], unit: Unit): string {
  const values = hosts.flatMap(({ value }) => value ?? []);
  if (values.length === 0) return '';
  const average = values.reduce((sum, value) => sum + value / values.length, 0);
  const most = values.reduce((a, b) => Math.max(a, b));
  // Whole percentages keep the title short.
  const text = (value: number): string =>
    unit === 'percent' && most <= 1 ? `${Math.round(value * 100)}%` : formatValue(value, unit);
  return `avg ${text(average)} max ${text(most)}`;
}

/** When space is short, the label name is clipped first, because only the value distinguishes the groups. */
function Name({ text, hosts }: { readonly text: string; readonly hosts: number }): JSX.Element {
  const end = text.startsWith('no ') ? 0 : text.indexOf(' ') + 1;
  return (
    <span class="name">
      <span class="value">
        <bdi>{text.slice(end)}</bdi>
        <small> {hosts}</small>
      </span>
      <span class="label">{text.slice(0, end)}</span>
    </span>
  );
}
