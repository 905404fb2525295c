/** Matches the folder of a library within a path. */
export const LIBRARY_FOLDER: RegExp;

/** Returns the folders of the libraries, relative to the checkout `root`. */
export function listLibraries(root: string): string[];

/** Returns the folders of the libraries and apps, relative to the checkout `root`. */
export function listProjects(root: string): string[];

/** Returns the folder of a library, relative to the checkout `root`. @throws if it does not exist. */
export function findLibrary(root: string, name: string): string;

/** Returns the folder of the library or app that contains `path`, which is relative to the checkout. */
export function projectOf(path: string): string | undefined;

/** Returns the name of the library or app that contains `path`, or else an empty string. */
export function projectNameOf(path: string): string;
