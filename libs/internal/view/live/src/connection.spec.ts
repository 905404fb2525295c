import { describe, expect, test } from 'vitest';
import { nextPhase, nextViewing, type ConnectionEvent, type Phase, type Viewing } from './index.ts';

function phaseAfter(events: readonly ConnectionEvent[], from: Phase = 'connecting'): Phase {
  return events.reduce(nextPhase, from);
}

describe('connection', () => {
  test.each<[string, readonly ConnectionEvent[], Phase]>([
    ['a first report makes it live', ['opening', 'welcomed', 'data'], 'live'],
    ['a snapshot without hosts makes it empty', ['opening', 'welcomed', 'nothing'], 'empty'],
    ['an empty fleet does not become stale', ['opening', 'welcomed', 'nothing', 'silence'], 'empty'],
    [
      'silence makes it stale, and data makes it live again',
      ['opening', 'welcomed', 'data', 'silence', 'data'],
      'live',
    ],
    ['a lost socket makes it reconnecting', ['opening', 'welcomed', 'data', 'lost'], 'reconnecting'],
    ['it stays reconnecting until new data arrives', ['data', 'lost', 'opening', 'welcomed'], 'reconnecting'],
    ['new data ends reconnecting', ['data', 'lost', 'opening', 'welcomed', 'data'], 'live'],
    ['a rejection makes it an error', ['opening', 'refused'], 'error'],
    ['closing the socket does not clear an error', ['opening', 'refused', 'lost'], 'error'],
    ['a retry clears an error', ['opening', 'refused', 'lost', 'opening'], 'connecting'],
  ])('%s', (_claim, events, phase) => {
    expect(phaseAfter(events)).toBe(phase);
  });

  test('no phase is live after silence or a lost socket', () => {
    const phases: Phase[] = ['connecting', 'live', 'stale', 'reconnecting', 'empty', 'error'];
    const after = phases.flatMap((phase) => [nextPhase(phase, 'silence'), nextPhase(phase, 'lost')]);
    expect(after).not.toContain('live');
  });
});

describe('viewing', () => {
  test('a paused view counts missed updates, and following resets it', () => {
    let viewing: Viewing = { mode: 'following' };
    const events = ['update', 'pause', 'update', 'update', 'pause'] as const;
    for (const event of events) viewing = nextViewing(viewing, event);
    expect(viewing).toEqual({ mode: 'paused', behind: 2 });
    expect(nextViewing(viewing, 'follow')).toEqual({ mode: 'following' });
  });
});
