import { expect, test } from 'vitest';
import { applyEdit } from '../../../../../tools/services/planted-bug.mjs';
import { workspaceText } from './scratch-copy.ts';
import { SUBJECTS } from './subjects.ts';

const bugs = Object.entries(SUBJECTS).flatMap(([subject, { bugs: own }]) =>
  own.map((bug) => ({ subject, id: bug.id, bug })),
);

test.each(bugs)('$subject: every edit of the planted bug $id applies', ({ bug }) => {
  const texts = new Map<string, string>();
  for (const edit of bug.edits) {
    const before = texts.get(edit.file) ?? workspaceText(edit.file);
    const after = applyEdit(before, edit);
    expect(after).not.toBe(before);
    texts.set(edit.file, after);
  }
});
