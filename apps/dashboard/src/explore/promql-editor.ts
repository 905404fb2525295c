/**
 * The CodeMirror editor for PromQL. This module is loaded on demand.
 *
 * The editor lives in a shadow root. There CodeMirror uses constructed style sheets, which the page's Content
 * Security Policy allows. In the document it would add a `<style>` element, which the policy blocks.
 */
import {
  autocompletion,
  closeBrackets,
  closeBracketsKeymap,
  closeCompletion,
  completionStatus,
} from '@codemirror/autocomplete';
import { defaultKeymap, history, historyKeymap, insertNewlineAndIndent } from '@codemirror/commands';
import { bracketMatching, HighlightStyle, syntaxHighlighting } from '@codemirror/language';
import { EditorView, keymap, placeholder } from '@codemirror/view';
import { tags } from '@lezer/highlight';
import { newCompleteStrategy, PromQLExtension } from '@prometheus-io/codemirror-promql';
import { PROMETHEUS_API } from '../chart/prometheus-api.ts';
import { request } from '../live/rest.ts';
import { hasMacro } from './explore-params.ts';
import { onlySupported } from './supported-completions.ts';

export interface EditorOptions {
  readonly text: string;
  /** The accessible name. */
  readonly label: string;
  readonly hint: string;
  /** Turns the linter off, which would mark a dashboard's variables as errors. */
  readonly hasVariables?: boolean;
  onChange(text: string): void;
  onRun(): void;
}

export interface Editor {
  setText(text: string): void;
  focus(): void;
  destroy(): void;
}

/** Completion offers the names and values of this period, and at most this many of each list. */
const COMPLETION_LOOKBACK_MS = 3_600_000;
const COMPLETIONS_MAX = 20_000;

const HIGHLIGHTS = HighlightStyle.define([
  { tag: tags.string, color: 'var(--good)' },
  { tag: tags.number, color: 'var(--warn)' },
  { tag: [tags.function(tags.variableName), tags.keyword, tags.modifier], color: 'var(--accent)' },
  { tag: [tags.labelName, tags.comment], color: 'var(--muted)' },
  { tag: tags.invalid, color: 'var(--bad)' },
]);

const THEME = EditorView.theme({
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': { fontFamily: 'inherit', lineHeight: 'inherit' },
  '.cm-content': { padding: '8px 0', caretColor: 'var(--text)' },
  '.cm-line': { padding: '0 12px' },
  '.cm-placeholder': { color: 'var(--muted)' },
  '.cm-tooltip': {
    border: '1px solid var(--line)',
    borderRadius: '6px',
    background: 'var(--raised)',
    color: 'var(--text)',
    boxShadow: 'var(--shadow)',
  },
  '.cm-tooltip.cm-tooltip-autocomplete > ul': { fontFamily: 'inherit', maxHeight: '16em' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul > li': { padding: '3px 10px' },
  '.cm-tooltip-autocomplete ul li[aria-selected]': { background: 'var(--accent)', color: 'var(--on-accent)' },
  '.cm-tooltip.cm-completionInfo': { padding: '6px 10px', fontFamily: 'system-ui, sans-serif' },
});

/** Creates an editor inside `host`. Enter runs the query, and Shift+Enter starts a new line. */
export function createEditor(host: HTMLElement, options: EditorOptions): Editor {
  const root = host.shadowRoot ?? host.attachShadow({ mode: 'open' });
  const completions = newCompleteStrategy({
    remote: {
      apiPrefix: PROMETHEUS_API,
      httpMethod: 'GET',
      lookbackInterval: COMPLETION_LOOKBACK_MS,
      fetchFn,
    },
  });
  const promql = new PromQLExtension().setComplete({ completeStrategy: onlySupported(completions) });
  const lint = promql.getLinter().promQL();
  promql.setLinter({ promQL: () => (editor) => (hasMacro(editor.state.doc.toString()) ? [] : lint(editor)) });
  promql.activateLinter(!options.hasVariables);
  const run = (editor: EditorView): boolean => {
    closeCompletion(editor);
    options.onRun();
    return true;
  };
  const view = new EditorView({
    root,
    parent: root,
    doc: options.text,
    extensions: [
      keymap.of([
        { key: 'Enter', run, shift: insertNewlineAndIndent },
        { key: 'Mod-Enter', run },
        ...closeBracketsKeymap,
        ...historyKeymap,
        ...defaultKeymap,
      ]),
      history(),
      closeBrackets(),
      bracketMatching(),
      // Without a preselected option, Enter runs the query as typed.
      autocompletion({ icons: false, selectOnOpen: false }),
      placeholder(options.hint),
      syntaxHighlighting(HIGHLIGHTS),
      promql.asExtension(),
      THEME,
      EditorView.domEventHandlers({ beforeinput: replaceSelection, blur: cancelCompletion }),
      EditorView.lineWrapping,
      EditorView.contentAttributes.of({ 'aria-label': options.label }),
      EditorView.updateListener.of(({ docChanged, state }) => {
        if (docChanged) options.onChange(state.doc.toString());
      }),
    ],
  });
  return {
    setText(text) {
      const { doc } = view.state;
      if (!doc.eq(view.state.toText(text)))
        view.dispatch({ changes: { from: 0, to: doc.length, insert: text } });
    },
    focus() {
      view.dispatch({ selection: { anchor: view.state.doc.length } });
      view.focus();
    },
    destroy: () => view.destroy(),
  };
}

/** A list that arrives after the focus has left would stay open over the other fields. */
function cancelCompletion(_event: FocusEvent, view: EditorView): void {
  if (completionStatus(view.state) === 'pending') closeCompletion(view);
}

/** Chromium would copy the style of the replaced text into a `style` attribute, which the policy blocks. */
function replaceSelection({ inputType, data }: InputEvent, view: EditorView): boolean {
  if (inputType !== 'insertText' || data === null || view.state.selection.main.empty) return false;
  view.dispatch(view.state.replaceSelection(data), { userEvent: 'input.type' });
  return true;
}

/** Completion uses the page's client, which applies the path prefix and detects an expired session. */
function fetchFn(input: RequestInfo, init?: RequestInit): Promise<Response> {
  const path = typeof input === 'string' ? input : input.url;
  const limited = `${path}${path.includes('?') ? '&' : '?'}limit=${COMPLETIONS_MAX}`;
  return request(limited, { signal: init?.signal ?? new AbortController().signal });
}
