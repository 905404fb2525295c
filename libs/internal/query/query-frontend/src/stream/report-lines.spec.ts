import type { MetricsStreamEvent } from '@ringwatch/broker-client';
import { Fault, toFault } from '@ringwatch/kernel';
import { expect, test } from 'vitest';
import { report } from '../fake.ts';
import { writeLines } from './report-lines.ts';
import type { ResponseWriter } from './response-writer.ts';

const GAP = { what: 'history', from: 1, to: 2, why: 'the store is down', cause: 'unavailable' };
const SUMMARY = { completeness: { partial: true, missing: [GAP], stalenessMs: 0 }, warnings: [] };

test.each([undefined, new Fault('unavailable', 'no broker')])(
  'the final line has the gaps of the reports before it (error: %s)',
  async (fault) => {
    async function* stream(): AsyncGenerator<MetricsStreamEvent> {
      yield { kind: 'reports', reports: [report('a', 3, { load: 1 })], ...SUMMARY };
      if (fault !== undefined) throw fault;
      yield { kind: 'end', ...SUMMARY };
    }
    const lines: unknown[] = [];
    const none = async (): Promise<void> => undefined;
    const writer = { write: (line: string) => void lines.push(JSON.parse(line)), flush: none, end: none };
    const events = stream();
    const problemOf = (error: unknown) => {
      const { code, reason, detail } = toFault(error);
      return { type: 'about:blank', title: code, status: 503, code, reason, detail };
    };
    await writeLines(writer as unknown as ResponseWriter, await events.next(), events, problemOf);
    const end = {
      complete: false,
      reports: 1,
      missing: [expect.stringContaining(GAP.why)],
      gaps: [{ cause: 'unavailable', from: 1, to: 2 }],
      stalenessMs: 0,
    };
    expect(lines).toEqual([
      expect.objectContaining({ hostId: 'a' }),
      { end: { ...end, error: fault && problemOf(fault) } },
    ]);
  },
);
