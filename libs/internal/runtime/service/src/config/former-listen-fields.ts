import { z } from 'zod';
import { parsedField } from './common-fields.ts';

const formerListen = z.object({
  /** The access rules, which list the joined machines. */
  accessFile: z.string(),
  /** The flags of `ringwatch start` that admit these machines again. */
  flags: z.string(),
  /** When the system's address changed, in Unix milliseconds. Undefined: it runs without `--listen`. */
  movedAtMs: z.number().optional(),
});

export function parseFormerListen(text: string): z.output<typeof formerListen> {
  return formerListen.parse(JSON.parse(text));
}

export function formerListenFields() {
  const description =
    'Set by ringwatch start if joined machines may be locked out: the list of these machines';
  return { formerListen: parsedField(parseFormerListen, description) };
}
