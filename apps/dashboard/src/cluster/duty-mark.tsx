import type { JSX } from 'preact';
import { DUTIES, type Duty } from './broker-rows.ts';

const WORDS: Readonly<Record<Duty, string>> = {
  leads: 'leads',
  votes: 'votes',
  follows: 'only follows',
  arrives: 'is arriving',
  leaves: 'is leaving',
  none: 'has no replica',
};

/** A broker's role for a partition as a shape, with a text alternative for screen readers. */
export function DutyMark({ duty }: { readonly duty: Duty }): JSX.Element {
  return (
    <>
      <Shape duty={duty} />
      <span class="visually-hidden">{WORDS[duty]}</span>
    </>
  );
}

/** The legend for the role shapes. */
export function DutyLegend(): JSX.Element {
  return (
    <ul class="duty-legend" aria-label="Marks">
      {DUTIES.map((duty) => (
        <li key={duty}>
          <Shape duty={duty} /> {WORDS[duty]}
        </li>
      ))}
    </ul>
  );
}

function Shape({ duty }: { readonly duty: Duty }): JSX.Element {
  return (
    <svg class={`duty duty-${duty}`} viewBox="0 0 16 16" width="16" height="16" aria-hidden="true">
      {duty === 'leads' && <circle class="icon-fill" cx="8" cy="8" r="6.5" />}
      {duty === 'follows' && <circle class="icon-fill" cx="8" cy="8" r="1.5" />}
      {(duty === 'votes' || duty === 'leaves') && <circle class="icon-line" cx="8" cy="8" r="5.7" />}
      {duty === 'leaves' && <path class="icon-line" d="M5 8h6" />}
      {duty === 'arrives' && <path class="icon-line" d="M8 3v10M3 8h10" />}
    </svg>
  );
}
