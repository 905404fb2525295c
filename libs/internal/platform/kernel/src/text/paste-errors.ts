import { positionAfter } from './text-position.ts';

const CAUSES = [
  [/^<{7} /m, 'resolve the merge conflict'],
  [/^```/m, 'remove the Markdown fence'],
  [/^[ -]*(?:[\w"-]{1,128}:)?\u00A0/m, 'use an ordinary space instead of a non-breaking one'],
] as const;

/** Finds a common cause of an invalid YAML or JSON file that a parser's message does not name. */
export function findPasteError(text: string): { readonly line: number; readonly remedy: string } | undefined {
  const cause = CAUSES.find(([pattern]) => pattern.test(text));
  return cause && { line: positionAfter(text.slice(0, text.search(cause[0]))).line, remedy: cause[1] };
}
