/** The prompt before a deletion or another change. */
import { createInterface } from 'node:readline';
import { EXIT, Failure } from '@ringwatch/operator-client';

/** Asks on the terminal. @throws {Failure} unless the answer is yes. */
export function confirmDeletion(question: string): Promise<void> {
  return confirmChange(`${question} This cannot be undone.`, 'nothing was deleted');
}

/** Asks on the terminal. @throws {Failure} with the message `refusal`, unless the answer is yes. */
export async function confirmChange(question: string, refusal: string): Promise<void> {
  process.stderr.write(`${question} [y/N] `);
  const input = createInterface({ input: process.stdin });
  const answer = await input[Symbol.asyncIterator]().next();
  input.close();
  if (answer.done === true || !/^y(es)?$/i.test(answer.value.trim())) throw new Failure(refusal);
}

/** Shows a preview, and asks. @throws {Failure} without a terminal, or unless the answer is yes. */
export async function confirmPreview(operation: string, preview: string, question: string): Promise<void> {
  if (!process.stdin.isTTY) {
    const detail = `${operation} needs confirmation, and standard input is not a terminal`;
    throw new Failure(`${detail}; check the preview with --dry-run, then pass --yes`, EXIT.usage);
  }
  process.stderr.write(preview);
  await confirmDeletion(question);
}
