import type { JSX } from 'preact';
import { findings } from './health-state.ts';
import './health-findings.css';

/** Lists the findings that the header counts. */
export function HealthFindings(): JSX.Element | null {
  if (findings.value.length === 0) return null;
  return (
    <section class="health-findings" aria-label="Health">
      {findings.value.map(({ severity, title, text }, i) => (
        <p key={i} class={`note ${severity === 'problem' ? 'note-error' : 'note-warn'}`}>
          <span>
            <b>
              {severity === 'problem' ? 'Problem' : 'Warning'}: {title}.
            </b>{' '}
            <bdi>
              {text.split('`').map((part, at) => (at % 2 === 0 ? part : <code key={at}>{part}</code>))}
            </bdi>
          </span>
        </p>
      ))}
    </section>
  );
}
