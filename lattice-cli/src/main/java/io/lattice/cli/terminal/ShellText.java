package io.lattice.cli.terminal;

/// Writes words for commands that an operator pastes into a shell.
public final class ShellText {
    private ShellText() {}

    /// Returns the word in quotes if a shell would otherwise split or expand it.
    public static String quote(Object word) {
        String text = word.toString();
        return text.matches("[\\w@%+=:,./-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
    }
}
