/**
 * The command line syntax of common interpreters, as far as it precedes the script. An option that is not
 * listed ends the search for the script, because the next word could be its value or inline code.
 */

export interface Interpreter {
  /** Matches the executable's name, with its version. */
  readonly executable: RegExp;
  /** Matches an option that is complete in one word. */
  readonly flag: RegExp;
  /** Matches an option whose value is the next word. */
  readonly option: RegExp;
  /** Matches an option whose value is a module to run. Its group is a value in the same word. */
  readonly module?: RegExp;
  /** Matches a subcommand that precedes the script. */
  readonly subcommand?: RegExp;
  /** Matches the first operand if it is the script. Default: any path is. */
  readonly script?: RegExp;
}

const NEVER = /(?!)/;
const JAVASCRIPT_FILE = /\.[cm]?[jt]sx?$/;

export const INTERPRETERS: readonly Interpreter[] = [
  {
    executable: /^(python|pypy|platform-python)(\d(\.\d{1,2})?[dmtu]?)?$/,
    flag: /^(--|-[bBdEiIOPqRsStuvx]*([bBdEiIOPqRsStuvx]|[WX].+))$/s,
    option: /^(-[bBdEiIOPqRsStuvx]*[WX]|--check-hash-based-pycs)$/,
    module: /^-[bBdEiIOPqRsStuvx]*m(.*)$/s,
  },
  {
    executable: /^node(js)?-?(\d{1,2})?$/,
    flag: anyOf(
      '--|--(?!eval=|print=|run=)[\\w-]+=.*',
      '--(no|expose|harmony|preserve|enable|use|zero|abort|optimize|force|allow(?!.fs))[-_][\\w-]+',
      '--experimental[-_](strip.types|transform.types|vm.modules|modules|json.modules|wasm.modules|sqlite)',
      '--experimental[-_](fetch|websocket|worker|require.module|detect.module|import.meta.resolve)',
      '--trace[-_](warnings|deprecation|uncaught|exit|gc|sync.io|tls)',
      '--(inspect|inspect-brk|inspect-wait|watch|watch-preserve-output|harmony|jitless|prof|permission)',
      '--(cpu-prof|heap-prof|pending-deprecation|throw-deprecation|openssl-legacy-provider)',
      '--(frozen-intrinsics|insecure-http-parser|report-on-fatalerror|report-on-signal)',
    ),
    option: anyOf(
      '-r|-C|--(require|import|loader|experimental-loader|conditions|title|env-file|env-file-if-exists)',
      '--(watch-path|inspect-port|disable-warning|unhandled-rejections|dns-result-order)',
      '--(max-http-header-size|icu-data-dir|openssl-config|heapsnapshot-signal)',
    ),
  },
  {
    executable: /^deno$/,
    flag: anyOf(
      '-[ARWNESIqr]+(=.*)?',
      '--(?!eval)[\\w-]+=.*',
      '--(allow|deny|no|unstable)-[\\w-]+',
      '--(quiet|watch|unstable|reload|cached-only|check|frozen|parallel|env-file)',
    ),
    option: /^(-c|-L|--(config|import-map|cert|location|seed|log-level|port|host))$/,
    subcommand: /^(run|serve)$/,
    script: JAVASCRIPT_FILE,
  },
  {
    executable: /^bun$/,
    flag: /^(-b|--(?!eval=|print=)[\w-]+=.*|--no-[\w-]+|--(bun|hot|watch|smol|silent|inspect))$/s,
    option: /^(-r|-d|--(preload|require|import|define|cwd|env-file|port|conditions))$/,
    subcommand: /^run$/,
    script: JAVASCRIPT_FILE,
  },
  {
    executable: /^ruby(\d\.?\d{1,2})?$/,
    flag: anyOf(
      '-[adlnpsSvwy]+|-W[012]?|-W:.+|-[CEIr].+',
      '--((enable|disable)[-=].+|[yz]?jit(-.+)?|verbose)?',
    ),
    option: /^(-[CEIr]|--(enable|disable|encoding))$/,
  },
  {
    executable: /^perl(5[\d.]{0,8})?$/,
    flag: /^(-[alnpsStTUwWX]+|-[tTw]*[IMm].+|-C[\dIOEioSDALa]*|-i\S*|--)$/s,
    option: /^-I$/,
  },
  {
    executable: /^php(\d\.?\d?)?$/,
    flag: /^(-[CefHnq]+|-[cdz].+|--(file|no-php-ini)|--(define|php-ini)=.*)$/s,
    option: /^(-[cdz]|--(define|php-ini))$/,
  },
  {
    executable: /^java$/,
    flag: anyOf(
      '-[DX].+|--(?!module=)[\\w-]+=.*',
      '-(javaagent|agentlib|agentpath|splash):.*',
      '-(verbose|ea|da|esa|dsa|enableassertions|disableassertions)(:.*)?',
      '-(jar|server|client|d64|noverify|showversion|-enable-preview)',
    ),
    option: anyOf(
      '-cp|-classpath|-p|--(class-path|module-path|upgrade-module-path|source|enable-native-access)',
      '--(add-(modules|opens|exports|reads)|patch-module|limit-modules)',
    ),
    module: /^(?:-m|--module(?:=(.+))?)$/s,
    // A word that starts with @ names a file of further arguments.
    script: /^[^@]/,
  },
  {
    executable: /^(sh|bash|dash|ash|zsh|mksh)$/,
    flag: /^(--?|[-+][aBCeEfhHilmnpPruvx]+|--(login|noprofile|norc|posix|verbose))$/,
    option: /^([-+][aBCeEfhHilmnpPruvx]*o|--(rcfile|init-file))$/,
  },
  // ksh runs its operand as a command if no such file exists.
  { executable: /^ksh(93)?$/, flag: /^-[eux]+$/, option: NEVER, script: /^\S+$/ },
  { executable: /^(fish|tcsh|csh|tclsh[\d.]{0,4}|lua[\d.]{0,4}|luajit)$/, flag: NEVER, option: NEVER },
  { executable: /^dotnet$/, flag: NEVER, option: NEVER, subcommand: /^exec$/, script: /\.dll$/ },
];

function anyOf(...patterns: readonly string[]): RegExp {
  return new RegExp(`^(${patterns.join('|')})$`, 's');
}
