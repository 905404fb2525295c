/** The prompt before a deletion or another change. */
import { asLines, EXIT, Failure, pauseProgress } from '@ringwatch/operator-client';
import { isAlreadyClosed, isInBackground, readLine } from './terminal-input.ts';

export interface DeletionFlags {
  readonly yes?: boolean;
  readonly dryRun?: boolean;
}

/** A script may have a terminal too, as under `ssh -t`, and must not wait for an answer without end. */
const UNANSWERED_SECONDS = 30;

/** Asks on the terminal. @throws {Failure} unless the answer is yes. */
export function confirmDeletion(question: string): Promise<void> {
  return confirmChange(`${question} Only a backup can undo this.`, 'nothing was deleted');
}

/** Asks on the terminal. @throws {Failure} with the message `refusal`, unless the answer is yes. */
export async function confirmChange(question: string, refusal: string): Promise<void> {
  const isConfirmed = await ask(`${question} [y/N] `);
  if (!isConfirmed) throw new Failure(refusal);
}

/** @returns whether the answer is yes. */
async function ask(prompt: string): Promise<boolean> {
  process.stderr.write(prompt);
  return isYes(await readLine());
}

function isYes(answer: string | undefined): boolean {
  return /^y(es)?$/i.test(answer?.trim() ?? '');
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
 * Warns of a deletion that scripts may run without `--yes`. It asks only if a user can answer.
 * @throws {Failure} if the user declines.
 */
export async function warnBeforeDeletion(
  warnings: readonly string[],
  question: string,
  { yes = false }: { readonly yes?: boolean },
): Promise<void> {
  printWarnings(warnings);
  const isInteractive = process.stdin.isTTY && process.stderr.isTTY;
  if (!isInteractive || yes || isInBackground()) return;
  const deadline = AbortSignal.timeout(UNANSWERED_SECONDS * 1_000);
  const answer = readLine(deadline);
  if (await isAlreadyClosed(answer)) return;
  process.stderr.write(`${question} Without an answer, this proceeds in ${UNANSWERED_SECONDS} s. [y/N] `);
  const isConfirmed = isYes(await answer);
  if (!isConfirmed && !deadline.aborted) throw new Failure('nothing was changed');
}
