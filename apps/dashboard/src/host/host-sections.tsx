/** The titled sections of a host's page: processes, services, saturation, TCP and temperatures. */
import { Fragment, type JSX } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import type { ColumnReader } from './column-reader.ts';
import type { Panel } from './panel.ts';
import type { sectionsOf } from './section-panels.ts';

/** The interval at which a chart with too many lines selects the highest again. */
const RANK_SECONDS = 30;

export interface HostSectionsProps {
  /** The keys of the series that the sections draw. */
  readonly keys: readonly string[];
  readonly reader: ColumnReader;
  chart(panel: Panel): JSX.Element;
}

export function HostSections({ keys, reader, chart }: HostSectionsProps): JSX.Element {
  const [loaded, setLoaded] = useState<{ sectionsOf: typeof sectionsOf } | 'failed'>();
  useEffect(() => void import('./section-panels.ts').then(setLoaded, () => setLoaded('failed')), []);
  const round = Math.floor((reader.window.newest ?? 0) / RANK_SECONDS);
  const sections = useMemo(
    () => (typeof loaded === 'object' ? loaded.sectionsOf(keys, reader) : []),
    [loaded, keys, reader, round],
  );
  if (loaded === 'failed') return <p class="note">Further charts could not be loaded. Reload the page.</p>;
  return (
    <>
      {sections.map(({ title, panels }) => (
        <Fragment key={title}>
          <h2>{title}</h2>
          <div class="charts">{panels.map(chart)}</div>
        </Fragment>
      ))}
    </>
  );
}
