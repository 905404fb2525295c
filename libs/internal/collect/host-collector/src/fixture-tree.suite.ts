import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { Reading } from './extra/extra-source.ts';

/** Writes `files`, by relative path, below `root` or a new temporary folder. Returns that folder. */
export function writeTree(
  files: Readonly<Record<string, string | Buffer>>,
  root = mkdtempSync(join(tmpdir(), 'ringwatch-tree-')),
): string {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), content);
  }
  return root;
}

/** The series of a reading that the agent would report. */
export function selectedValues(reading: Reading): Record<string, number | undefined> {
  const keys = reading.select?.() ?? [...reading.values.keys()];
  return Object.fromEntries(keys.map((key) => [key, reading.values.get(key)]));
}
