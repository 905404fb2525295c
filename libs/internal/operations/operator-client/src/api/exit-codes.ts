/** The exit codes of the command, from `sysexits.h`. */
export const EXIT = { failed: 1, usage: 64, unavailable: 69 } as const;
