package io.lattice.cli.terminal;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;

/// Receives the progress of long work.
public interface Progress {

    /// Ignores all progress.
    Progress NONE =
            new Progress() {
                @Override
                public void begin(String step, long total) {}

                @Override
                public void advance(long amount) {}

                @Override
                public void warn(String text) {}
            };

    /// Begins the next step of the work.
    ///
    /// @param total the amount of work in the step, in any unit
    void begin(String step, long total);

    /// Records that more of the current step is done.
    void advance(long amount);

    /// Reports a problem that does not end the work.
    void warn(String text);

    /// Returns a stream that advances the current step by each byte read.
    default InputStream counting(InputStream in) {
        return new FilterInputStream(in) {
            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                int read = super.read(bytes, offset, length);
                advance(Math.max(0, read));
                return read;
            }
        };
    }
}
