import type { JSX } from 'preact';
import { QueryNotes } from '../chart/query-notes.tsx';
import { usePolled } from '../chart/use-polled.ts';
import { JobLink } from '../jobs/job-link.tsx';
import { TARGETS } from '../route.ts';
import { shownName } from '../shell/shown-name.ts';
import { ViewLink } from '../shell/view-link.tsx';
import { isAgentCheck } from '../targets/check-results.ts';
import { ARRIVAL_POLL_MS } from './add-api.ts';
import { Arrivals } from './arrivals.tsx';
import { listTargets } from './series-sources.ts';

const COLOURS = { up: 'status-online', down: 'status-offline', unknown: 'status-unknown' };

/** The scraped targets or the checks of all agents, with the problems of their files. */
export function NewTargets({ noun }: { readonly noun: 'target' | 'check' }): JSX.Element {
  const polled = usePolled('', listTargets, ARRIVAL_POLL_MS);
  const isCheck = noun === 'check';
  const waiting = `waiting for the first ${isCheck ? 'result' : 'scrape'}`;
  const targets = polled.value?.targets.filter((target) => isAgentCheck(target) === isCheck);
  const items = targets?.map(({ scrapePool, scrapeUrl = '', labels, health = 'unknown', lastError }) => ({
    key: `${scrapePool} ${scrapeUrl} ${isCheck ? JSON.stringify(labels) : ''}`,
    content: (
      <>
        <ViewLink to={{ ...TARGETS, find: scrapeUrl }}>
          <bdi>{shownName(scrapeUrl)}</bdi>
        </ViewLink>
        {!isCheck && (
          <JobLink job={scrapePool}>
            Dashboard of <bdi>{shownName(scrapePool)}</bdi>
          </JobLink>
        )}
        <span class={`status-text ${COLOURS[health]}`}>{health === 'unknown' ? waiting : health}</span>
        {lastError && <p class="status-text status-offline">{lastError}</p>}
      </>
    ),
  }));
  return (
    <Arrivals noun={noun} items={items} delay="It appears seconds after you save the file.">
      <QueryNotes polled={polled} warnings={polled.value?.warnings ?? []} />
    </Arrivals>
  );
}
