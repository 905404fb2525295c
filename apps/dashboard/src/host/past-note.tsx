import type { JSX } from 'preact';
import { isCutOff } from '@ringwatch/live-client';
import { mergeGaps } from '../chart/gap-texts.ts';
import { live } from '../live/live-state.ts';
import type { PastState } from './chart-data.ts';

/** Shows the gaps or the error of a historical query. Renders nothing if the result is complete. */
export function PastNote({ past }: { past: PastState }): JSX.Element | null {
  switch (past.state) {
    case 'loading':
      return null;
    case 'ready':
      if (past.missing.length === 0) return null;
      return <p class="note note-warn">The history is incomplete: {mergeGaps(past.missing).join('; ')}.</p>;
    case 'failed':
      if (isCutOff(live.state.value)) return null; // The connection banner explains it.
      return (
        <p class="note note-error" role="alert">
          <b>{past.problem.title}</b> {past.problem.message !== past.problem.title && past.problem.detail}
          {past.problem.traceId && <code>trace {past.problem.traceId}</code>}
        </p>
      );
  }
}
