import { expect, test } from 'vitest';
import { WaitingNotes } from './waiting-notes.ts';

test('a note stays buffered until its transaction commits', () => {
  const saved: string[] = [];
  const notes = new WaitingNotes((key, note) => void saved.push(`${key} ${note}`));
  notes.set('flushed', '1');
  notes.save(); // Its commit fails.
  expect(notes.get('flushed')).toBe('1');
  const committed = notes.save();
  notes.set('flushed', '2');
  committed();
  expect(notes.get('flushed')).toBe('2');
  notes.save()();
  expect([notes.size, saved]).toEqual([0, ['flushed 1', 'flushed 1', 'flushed 2']]);
});
