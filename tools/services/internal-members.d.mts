export function stripInternalMembers(text: string): string;
