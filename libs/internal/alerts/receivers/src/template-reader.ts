/** Reads the template files of one receivers file, and compiles the templates of its fields. */
import { TemplateLibrary } from '@ringwatch/alerting';
import { toFault } from '@ringwatch/kernel';
import { expandFiles, type Finding } from '@ringwatch/scrape/prometheus';
import type { Entry, YamlTree } from '@ringwatch/yaml-tree';
import type { NamedTemplate } from './message-templates.ts';
import { findFatalMistake, listMistakes } from './template-mistakes.ts';
import { readText } from './text-file.ts';

const FILES_MAX = 100;
/** Of all files together. */
const CHARACTERS_MAX = 1_000_000;

/** Omits the hidden files that wildcards match, such as an editor's swap file. */
export async function listTemplateFiles(
  patterns: readonly string[],
): Promise<{ readonly paths: string[]; readonly unmatched: string[] }> {
  const paths = new Set<string>();
  const unmatched: string[] = [];
  for (const pattern of patterns) {
    const found = await expandFiles([pattern]);
    if (found.unmatched.length > 0) {
      unmatched.push(pattern);
      continue;
    }
    for (const path of found.files.filter((file) => !found.hidden.includes(file))) {
      // The last mention of a file decides which definitions it replaces.
      paths.delete(path);
      paths.add(path);
    }
  }
  return { paths: [...paths], unmatched };
}

export class TemplateReader {
  readonly library: TemplateLibrary = new TemplateLibrary();
  /** The template files, in the order of their definitions. */
  readonly paths: string[] = [];
  /** The problems that leave the file valid. The others go to the YAML tree. */
  readonly findings: Finding[] = [];
  /** The definitions of an invalid file are missing, so every call of them would be another error. */
  #isComplete = true;

  /** @param file the path of the receivers file. */
  constructor(
    private readonly tree: YamlTree,
    private readonly file: string,
  ) {}

  /** @param line the line of the key `templates`. */
  async load(patterns: readonly string[], line: number): Promise<void> {
    try {
      const { paths, unmatched } = await listTemplateFiles(patterns);
      for (const pattern of unmatched) {
        const message = `no file matches ${pattern}`;
        this.findings.push({ file: this.file, line, verdict: 'ignored', setting: 'templates', message });
      }
      await this.#addFiles(paths);
    } catch (error) {
      this.#isComplete = false;
      this.tree.fail(line, `templates: ${toFault(error).detail}`);
    }
  }

  compile(
    entry: Entry,
    field: string,
    text: string = this.tree.text(entry, field),
  ): NamedTemplate | undefined {
    try {
      const named = this.#check(entry, field, text);
      const fatal = this.#isComplete ? findFatalMistake(named.template, text) : undefined;
      if (fatal !== undefined) this.tree.fail(entry.line, `${field}: ${this.#promote(fatal)}`);
      return named;
    } catch (error) {
      this.tree.fail(entry.line, `${field}: ${toFault(error).detail}`);
      return undefined;
    }
  }

  /** For a field in which existing files may have any text: no mistake makes the file invalid. */
  compileLeniently(entry: Entry, field: string, text: string): NamedTemplate | undefined {
    try {
      return this.#check(entry, field, text);
    } catch (error) {
      this.#refuse({ file: this.file, line: entry.line, setting: field, message: toFault(error).detail });
      return undefined;
    }
  }

  async #addFiles(paths: readonly string[]): Promise<void> {
    if (paths.length > FILES_MAX)
      throw new Error(`${paths.length} files match, and the limit is ${FILES_MAX}; narrow the patterns`);
    let characters = 0;
    for (const path of paths) {
      const text = await readText(path, path);
      characters += text.length;
      if (characters > CHARACTERS_MAX)
        throw new Error(`the files exceed the limit of ${CHARACTERS_MAX} characters; narrow the patterns`);
      try {
        this.library.addFile(path, text.replaceAll(/\r\n?/g, '\n'));
      } catch (error) {
        throw new Error(`${path}:${toFault(error).detail}`, { cause: error });
      }
      this.paths.push(path);
    }
  }

  #check(entry: Entry, field: string, text: string): NamedTemplate {
    const template = this.library.compile(text);
    for (const { file, line, message } of this.#isComplete ? listMistakes(template) : []) {
      const isInFile = file !== undefined && this.paths.includes(file);
      const ownLine = file === undefined ? this.tree.lineWithin(entry, line) : entry.line;
      this.#refuse({
        ...(isInFile ? { file, line } : { file: this.file, line: ownLine }),
        setting: field,
        message,
      });
    }
    return { field, template };
  }

  /** Several receivers may call the same faulty template. */
  #refuse(finding: Omit<Finding, 'verdict'>): void {
    const isSame = ({ file, line, message }: Finding): boolean =>
      file === finding.file && line === finding.line && message === finding.message;
    if (!this.findings.some(isSame)) this.findings.push({ ...finding, verdict: 'refused' });
  }

  /** Removes the finding of a fatal mistake. @returns its message, with its position in a template file. */
  #promote(mistake: string): string {
    const found = this.findings.findLast(({ message }) => message.startsWith(mistake));
    if (found === undefined) return mistake;
    this.findings.splice(this.findings.indexOf(found), 1);
    return found.file === this.file ? found.message : `${found.file}:${found.line}: ${found.message}`;
  }
}
