/** The input of the rules: tracked text files by path, with lazily parsed syntax trees. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';

export { projectNameOf, projectOf } from '../services/projects.mjs';

/** A violation of a rule. */
export interface Finding {
  readonly rule: string;
  readonly path: string;
  /** 1-based; 0 when the whole file is meant. */
  readonly line: number;
  readonly message: string;
}

const EXTENSION = /\.(ts|tsx|mjs|js|json|md|css|html|proto|yaml|yml|sh|service)$/;
const NAME = /(^|\/)([^/]*Dockerfile|\.dockerignore|LICENSE|run)$/;
/** Images are listed without their content, so that links to them can be checked. */
const IMAGE = /\.png$/;
/** No rule reads parsed comments. */
const PARSER_OPTIONS = {
  languageVersion: ts.ScriptTarget.ESNext,
  jsDocParsingMode: ts.JSDocParsingMode.ParseNone,
};

export class Workspace {
  /** Text by path, relative to the root, with forward slashes. */
  readonly files: ReadonlyMap<string, string>;
  readonly #trees = new Map<string, ts.SourceFile>();

  constructor(files: ReadonlyMap<string, string>) {
    this.files = files;
  }

  /** The files of a checkout that git tracks or would track. */
  static ofCheckout(root: string): Workspace {
    const listed = execFileSync('git', ['ls-files', '-co', '--exclude-standard'], {
      cwd: root,
      encoding: 'utf8',
    });
    const paths = listed.split('\n').filter((path) => isListed(path) && path !== 'package-lock.json');
    const present = paths.filter((path) => existsSync(join(root, path)));
    const read = (path: string): string => (IMAGE.test(path) ? '' : readFileSync(join(root, path), 'utf8'));
    return new Workspace(new Map(present.map((path) => [path, read(path)])));
  }

  /** Paths of hand-written code. */
  get code(): string[] {
    return [...this.files.keys()].filter((path) => /\.(ts|tsx|mjs)$/.test(path) && !isGenerated(path));
  }

  /** The syntax tree of a code file. */
  tree(path: string): ts.SourceFile {
    let tree = this.#trees.get(path);
    if (tree === undefined) {
      const kind = path.endsWith('.tsx')
        ? ts.ScriptKind.TSX
        : path.endsWith('.mjs')
          ? ts.ScriptKind.JS
          : ts.ScriptKind.TS;
      tree = ts.createSourceFile(path, this.files.get(path) ?? '', PARSER_OPTIONS, true, kind);
      this.#trees.set(path, tree);
    }
    return tree;
  }
}

function isListed(path: string): boolean {
  return EXTENSION.test(path) || NAME.test(path) || IMAGE.test(path);
}

export function isGenerated(path: string): boolean {
  return /(^|\/)gen\//.test(path);
}

/** True for a spec, and for a `.suite.ts` file, which holds test code that several specs share. */
export function isSpec(path: string): boolean {
  return /\.(spec|suite)\.tsx?$/.test(path);
}

/** 1-based line of a node. */
export function lineOf(tree: ts.SourceFile, node: ts.Node): number {
  return tree.getLineAndCharacterOfPosition(node.getStart(tree)).line + 1;
}

/** Calls `visit` for every node below `node`. */
export function walk(node: ts.Node, visit: (node: ts.Node) => void): void {
  node.forEachChild((child) => {
    visit(child);
    walk(child, visit);
  });
}
