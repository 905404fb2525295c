/** The prompt before a deletion. */
import { createInterface } from 'node:readline';
import { Failure } from '@ringwatch/operator-client';

/** Asks on the terminal. @throws {Failure} unless the answer is yes. */
export async function confirmDeletion(question: string): Promise<void> {
  process.stderr.write(`${question} This cannot be undone. [y/N] `);
  const input = createInterface({ input: process.stdin });
  const answer = await input[Symbol.asyncIterator]().next();
  input.close();
  if (answer.done === true || !/^y(es)?$/i.test(answer.value.trim()))
    throw new Failure('nothing was deleted');
}
