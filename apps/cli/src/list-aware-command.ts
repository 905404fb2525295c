import { Command, type ParseOptionsResult } from 'commander';

/**
 * A list option consumes every word up to the next flag, including the command's own arguments. This command
 * takes missing arguments back from the end of the last list, so `export --metrics load1 out.csv` works.
 */
export class ListAwareCommand extends Command {
  override createCommand(name?: string): Command {
    return new ListAwareCommand(name);
  }

  override parseOptions(words: string[]): ParseOptionsResult {
    // The parent's arguments are this command's name, the operands before the first flag, and `words`.
    const leading = Math.max((this.parent?.args.length ?? 0) - 1 - words.length, 0);
    const parsed = super.parseOptions(words);
    const required = this.registeredArguments.filter((argument) => argument.required).length;
    const missing = required - leading - parsed.operands.length;
    const list = words
      .map((word) => this.options.find(({ long, short }) => word === long || word === short))
      .findLast((option) => option?.variadic === true);
    if (list === undefined || missing <= 0) return parsed;
    const values = this.getOptionValue(list.attributeName()) as string[];
    if (values.length <= missing) return parsed;
    this.setOptionValueWithSource(list.attributeName(), values.slice(0, -missing), 'cli');
    return { ...parsed, operands: [...parsed.operands, ...values.slice(-missing)] };
  }
}
