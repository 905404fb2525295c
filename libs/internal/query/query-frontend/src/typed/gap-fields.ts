/** Encodes the gaps of a broker's response for the REST API. */
import { describeMissing } from '@ringwatch/broker-client';
import type { Missing } from '@ringwatch/contracts';
import { causeOfGap } from '@ringwatch/metrics';
import type { z } from 'zod';
import type { latestResponse } from './response-schemas.ts';

export type GapFields = Pick<z.output<typeof latestResponse>, 'missing' | 'gaps'>;

export function encodeGaps(missing: readonly Missing[]): GapFields {
  if (missing.length === 0) return { missing: [] };
  const gaps = missing.map((gap) => ({ cause: causeOfGap(gap), from: gap.from, to: gap.to }));
  return { missing: missing.map(describeMissing), gaps };
}
