/** The prompt before a deletion or another change. */
import { asLines, EXIT, Failure, pauseProgress } from '@ringwatch/operator-client';
import { isInBackground, readLine } from './terminal-input.ts';

export interface DeletionFlags {
  readonly yes?: boolean;
  readonly dryRun?: boolean;
}

/** A script may have a terminal too, as under `ssh -t`, and must not wait for an answer without end. */
const ANSWER_TIMEOUT_MS = 30_000;

/** Asks on the terminal. @throws {Failure} unless the answer is yes. */
export function confirmDeletion(question: string): Promise<void> {
  return confirmChange(`${question} Only a backup can undo this.`, 'nothing was deleted');
}

/** Asks on the terminal. @throws {Failure} with the message `refusal`, unless the answer is yes. */
export async function confirmChange(question: string, refusal: string, signal?: AbortSignal): Promise<void> {
  const unanswered = new Failure(`the question was not answered, so ${refusal}; in a script, pass --yes`);
  if (isInBackground()) throw unanswered;
  process.stderr.write(`${question} [y/N] `);
  const answer = await readLine(signal);
  if (answer === undefined) throw unanswered;
  if (!/^y(es)?$/i.test(answer.trim())) throw new Failure(refusal);
}

/** Shows a preview, and asks. @throws {Failure} without a terminal, or unless the answer is yes. */
export async function confirmPreview(operation: string, preview: string, question: string): Promise<void> {
  showPreview(operation, preview);
  await confirmDeletion(question);
}

/** Like {@link confirmPreview}, without the reference to backups. */
export async function confirmRemoval(operation: string, preview: string, question: string): Promise<void> {
  showPreview(operation, preview);
  await confirmChange(question, 'nothing was changed');
}

function showPreview(operation: string, preview: string): void {
  if (!process.stdin.isTTY) {
    const detail = `${operation} needs confirmation, and standard input is not a terminal`;
    throw new Failure(`${detail}; check the preview with --dry-run, then pass --yes`, EXIT.usage);
  }
  pauseProgress();
  process.stderr.write(preview);
}

export function printWarnings(warnings: readonly string[]): void {
  if (warnings.length === 0) return;
  pauseProgress();
  process.stderr.write(asLines(warnings.map((warning) => `warning: ${warning}`)));
}

/**
 * Warns of a deletion that scripts may run without `--yes`. It asks only on a terminal.
 * @throws {Failure} if it asks, unless the answer is yes.
 */
export async function warnBeforeDeletion(
  warnings: readonly string[],
  question: string,
  { yes = false }: { readonly yes?: boolean },
): Promise<void> {
  printWarnings(warnings);
  if (yes || !process.stdin.isTTY) return;
  await confirmChange(question, 'nothing was changed', AbortSignal.timeout(ANSWER_TIMEOUT_MS));
}
