/**
 * Expands the links of dashboards, panels and fields.
 *
 * 1. A link leads to an http, https or relative URL, so it cannot run a script. The check follows the
 *    expansion, because labels and variables are not trusted.
 * 2. An inserted value is URL-encoded, unless it is the whole URL or its format is `raw`.
 */
import { findField, labelOf, type Field, type Frame } from './data/frame.ts';
import type { Cell } from './data/reduce.ts';
import { REFERENCE, isSafeUrl } from './link-template.ts';
import type { Link } from './schema.ts';
import { interpolateText, type Scope, type Selection } from './variables/interpolate.ts';
import { ALL } from './vocabulary.ts';

export interface LinkContext {
  /** The variables, and the macros of `withMacros`. */
  readonly scope: Scope;
  /** The URL parameters of the page's time range, such as `range=6h`. */
  readonly timeParams: string;
  /** The series or the column of a data link. */
  readonly field?: Field | undefined;
  readonly value?: Cell | undefined;
  /** The value as the panel shows it. */
  readonly valueText?: string | undefined;
  /** The table and the row that contain the value. */
  readonly frame?: Frame | undefined;
  readonly row?: number | undefined;
}

export interface ExpandedLink {
  /** An absolute URL, or a path such as `/d/UID?var-job=api`, which starts at the page's root. */
  readonly href: string;
  /** Empty if the link has no title. */
  readonly title: string;
  readonly newTab: boolean;
}

const URL_CHARACTERS_MAX = 16_000;
const PATH_SEGMENT = /\["([^"]*)"\]|\['([^']*)'\]|\[(\d+)\]|([^.[]+)/g;
const VARIABLE_PARAMETER = /[?&](var-\w+)=$/;
const CELL_FORMS: readonly unknown[] = [undefined, 'raw', 'text', 'numeric'];

/** Returns undefined if the result is not an http, https or relative URL, or is too long. */
export function expandLink(link: Link, context: LinkContext): ExpandedLink | undefined {
  const params = [
    link.keepTime ? context.timeParams : '',
    link.keepVariables ? allVariableParams(context.scope) : '',
  ];
  const href = appendParams(expandUrl(link.url.trim(), context), params);
  if (href === '' || href.length > URL_CHARACTERS_MAX || !isSafeUrl(href)) return undefined;
  return { href, title: expandTitle(link.title ?? '', context), newTab: link.newTab ?? false };
}

/** Returns the references of a link that no click can fill, such as `${__user.login}`. */
export function unknownReferences(template: string, variables: Pick<Scope, 'has'>): string[] {
  const context = { scope: new Map(), timeParams: '' };
  const isKnown = (path: string, format: string | undefined): boolean => {
    if (variables.has(path)) return !format?.startsWith('date');
    return readParams(path, context) !== undefined || readData(path, context) !== undefined;
  };
  return [...template.matchAll(REFERENCE)]
    .filter(([, bare, bracketed, braced, format]) => !isKnown(bare ?? bracketed ?? braced ?? '', format))
    .map(([whole]) => whole);
}

function expandTitle(template: string, context: LinkContext): string {
  return template.replaceAll(
    REFERENCE,
    (whole, bare?: string, bracketed?: string, braced?: string) =>
      readData(bare ?? bracketed ?? braced ?? '', context) ?? interpolateText(whole, context.scope),
  );
}

function expandUrl(template: string, context: LinkContext): string {
  const expand = (match: RegExpExecArray): string => {
    const [whole, bare, bracketed, braced, format] = match;
    const path = bare ?? bracketed ?? braced ?? '';
    const write = whole === template || format === 'raw' ? String : encode;
    const selection = context.scope.get(path);
    if (selection === undefined) {
      const data = readData(path, context);
      return data === undefined ? (readParams(path, context) ?? whole) : write(data);
    }
    if (format === 'queryparam') return variableParams(path, selection);
    if (format === 'text') return write(interpolateText(`$${path}`, context.scope));
    // `var-a=$b` repeats the parameter, so that the other dashboard gets the same selection.
    const parameter = VARIABLE_PARAMETER.exec(template.slice(0, match.index))?.[1];
    if (parameter !== undefined) return selectedValues(selection).map(encode).join(`&${parameter}=`);
    return write(selection.options.map(({ value }) => value).join(format === 'pipe' ? '|' : ','));
  };
  let url = '';
  let end = 0;
  for (const match of template.matchAll(REFERENCE)) {
    url += template.slice(end, match.index) + expand(match);
    end = match.index + match[0].length;
    if (url.length > URL_CHARACTERS_MAX) break;
  }
  return url + template.slice(end);
}

/** Colons and brackets stay, so that `http://$instance/` accepts a port and an IPv6 address. */
function encode(value: string): string {
  // A lone surrogate has no encoding.
  const encoded = encodeURIComponent(value.replaceAll(/\p{Surrogate}/gu, '\uFFFD'));
  return encoded.replaceAll(/%(3A|5B|5D)/g, (escape) => decodeURIComponent(escape));
}

function selectedValues({ isAll, options }: Selection): string[] {
  return isAll ? [ALL] : options.map(({ value }) => value);
}

function variableParams(name: string, selection: Selection): string {
  return selectedValues(selection)
    .map((value) => `var-${name}=${encode(value)}`)
    .join('&');
}

function allVariableParams(scope: Scope): string {
  const variables = [...scope].filter(([name, { options }]) => !name.startsWith('__') && options.length > 0);
  return variables.map(([name, selection]) => variableParams(name, selection)).join('&');
}

/** A parameter that the URL already has keeps its value. */
function appendParams(url: string, params: readonly string[]): string {
  const [address = '', ...fragment] = url.split('#');
  const given = new URLSearchParams(/\?.*/s.exec(address)?.[0]);
  const added = params
    .flatMap((list) => list.split('&'))
    .filter((param) => param !== '' && !given.has(param.replace(/=.*/s, '')));
  if (added.length === 0) return url;
  return [`${address}${address.includes('?') ? '&' : '?'}${added.join('&')}`, ...fragment].join('#');
}

/** Reads a macro that stands for encoded URL parameters. */
function readParams(path: string, { scope, timeParams }: LinkContext): string | undefined {
  if (path === '__url_time_range') return timeParams;
  return path === '__all_variables' ? allVariableParams(scope) : undefined;
}

/** Reads a macro of the clicked value. Missing data gives an empty text, and an unknown macro undefined. */
function readData(path: string, context: LinkContext): string | undefined {
  const { field, value, valueText, frame = [], row = -1 } = context;
  const segments = Array.from(path.matchAll(PATH_SEGMENT), (match) => match.slice(1).join(''));
  const [macro, member = 'raw', key = '', form] = segments;
  switch (`${macro}.${member}`) {
    case '__field.name':
    case '__field.displayName':
    case '__series.name':
      return field?.name ?? '';
    case '__field.labels':
      return key === '' ? undefined : (labelOf(field?.labels, key) ?? '');
    case '__value.raw':
    case '__value.numeric':
      return String(value ?? '');
    case '__value.text':
      return valueText ?? String(value ?? '');
    case '__value.time':
      return String(frame.find(({ type }) => type === 'time')?.values[row] ?? '');
    case '__data.fields': {
      if (!CELL_FORMS.includes(form)) return undefined;
      const column = findField(frame, key) ?? (/^\d+$/.test(key) ? frame[Number(key)] : undefined);
      return String(column?.values[row] ?? '');
    }
    default:
      return undefined;
  }
}
