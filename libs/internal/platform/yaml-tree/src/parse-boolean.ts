/** Converts a scalar to a boolean, with the words of YAML 1.1 in any case. Other text gives undefined. */
export function parseBoolean(text: string): boolean | undefined {
  if (/^(?:true|yes|on|y)$/i.test(text)) return true;
  return /^(?:false|no|off|n)$/i.test(text) ? false : undefined;
}
