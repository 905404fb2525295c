/** Decodes the labels of records to one object per label set. A host repeats its labels in every report. */
import type { Labels } from '../labels.ts';
import { readLabels } from './block.ts';

/** A full table is cleared. */
const BYTES_MAX = 4 * 1024 * 1024;
/** The estimated size of a label set without its text. */
const OBJECT_BYTES = 300;

const known = new Map<string, Labels>();
let knownBytes = 0;

export function readSharedLabels(bytes: Buffer): Labels {
  const text = bytes.toString('latin1');
  const shared = known.get(text);
  if (shared !== undefined) return shared;
  if (knownBytes > BYTES_MAX) {
    known.clear();
    knownBytes = 0;
  }
  const labels = readLabels(bytes);
  known.set(text, labels);
  knownBytes += OBJECT_BYTES + 2 * text.length;
  return labels;
}
