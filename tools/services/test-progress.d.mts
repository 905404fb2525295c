export interface PassedPart {
  readonly name: string;
  readonly passed: number;
  readonly skipped?: number;
}

export const PROGRESS_VARIABLE: string;
export function readPassed(file?: string): PassedPart[];
export function recordPassed(part: PassedPart, file?: string): void;
export function discardPassed(file?: string): void;
export function progressFile(folder: string, command: readonly string[]): string;
export function resetProgress(folder: string): void;
export function canResume(folder: string): boolean;
