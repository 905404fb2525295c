import type { JSX } from 'preact';
import { charactersOf, shownName } from './shown-name.ts';

/** Number of trailing characters that always stay visible. */
const TAIL = 10;
/** Names up to this long are never cut. */
const SHORT = TAIL + 2;

/**
 * A host's name on one line. If it does not fit, the middle is elided, because names differ at both ends. The
 * full name appears on hover and, in a link, on focus.
 */
export function HostName({ hostId }: { readonly hostId: string }): JSX.Element {
  const characters = charactersOf(shownName(hostId));
  if (characters.length <= SHORT) {
    return (
      <span class="host-name" dir="auto">
        {characters.join('')}
      </span>
    );
  }
  const cut = characters.length - TAIL;
  return (
    <span class="host-name long" dir="auto" title={characters.join('')}>
      <span class="head">{characters.slice(0, cut).join('')}</span>
      <span class="tail">{characters.slice(cut).join('')}</span>
    </span>
  );
}
