import { z } from 'zod';
import { parsedField } from './common-fields.ts';

const formerListen = z.object({
  /** The access rules, which list the joined machines. */
  accessFile: z.string(),
  /** The flags of `ringwatch start` that admit these machines again. */
  flags: z.string(),
});

export function parseFormerListen(text: string): z.output<typeof formerListen> {
  return formerListen.parse(JSON.parse(text));
}

export function formerListenFields() {
  const description = 'Set by ringwatch start without --listen: the list of the machines that joined earlier';
  return { formerListen: parsedField(parseFormerListen, description) };
}
