import type { JSX } from 'preact';
import { useContext, useState } from 'preact/hooks';
import { QueryNotes } from '../chart/query-notes.tsx';
import type { Polled } from '../chart/use-polled.ts';
import { formatInstant } from '../format/instant.ts';
import { Problem } from '../live/rest.ts';
import { MaySilence } from './silence-dialog.tsx';
import { expireSilence, type SilenceListing } from './silences-api.ts';
import { usePages } from './use-pages.tsx';

const FIRST_SILENCES = 10;

/** The active and scheduled silences. Find does not narrow them, because any of them may hide an alert. */
export function SilenceList({ polled }: { readonly polled: Polled<SilenceListing> }): JSX.Element | null {
  const silences = polled.value?.silences.filter(({ state }) => state !== 'expired') ?? [];
  const { shown, more } = usePages(silences, FIRST_SILENCES, 'silences');
  if (silences.length === 0 && polled.problem === undefined) return null;
  return (
    <section class="alert-list" aria-label="Silences">
      <h2>Silences {polled.value && <span class="muted">{silences.length}</span>}</h2>
      <QueryNotes polled={polled} warnings={polled.value?.warnings ?? []} />
      <ul>
        {shown.map((silence) => (
          <SilenceCard key={silence.id} {...silence} />
        ))}
      </ul>
      {more}
    </section>
  );
}

function SilenceCard({
  id,
  state,
  matchers,
  hosts,
  start,
  end,
  author,
  comment,
}: SilenceListing['silences'][number]): JSX.Element {
  const [problem, setProblem] = useState<string>();
  const maySilence = useContext(MaySilence);
  const prefix = state === 'scheduled' ? `From ${formatInstant(start)} until` : 'Until';
  const expire = (): void => {
    expireSilence(id).catch((error: unknown) =>
      setProblem(error instanceof Problem ? error.detail : String(error)),
    );
  };
  return (
    <li class="card silence-card">
      <div class="alert-text">
        <code>{matchers}</code>
        <p class="annotation">{comment}</p>
        <p class="muted">
          {prefix} {formatInstant(end)}, by <bdi>{author}</bdi>
          {!hosts.includes('*') && `, only on ${hosts.join(', ')}`}
        </p>
        {problem !== undefined && (
          <p class="rule-error" role="alert">
            {problem}
          </p>
        )}
      </div>
      {maySilence && (
        <button type="button" class="button" onClick={expire}>
          Expire
        </button>
      )}
    </li>
  );
}
