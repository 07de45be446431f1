package io.lattice.server.backup.keyring;

import com.google.common.base.Ascii;
import io.lattice.gateway.audit.Sentences;
import io.lattice.server.time.Durations;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;

/// Runs a program that prints a keyring. The program gets no input. It is killed with its children
/// if it takes too long or prints too much.
final class KeyringProgram {

    static final Duration TIME_MAX = Duration.ofSeconds(30);

    /// How long to wait for the end of the error output, which a daemon may have inherited.
    private static final long ERRORS_WAIT_MS = 2_000;

    private static final int ERROR_BYTES_MAX = 64 << 10;
    private static final int SHOWN_CHARS_MAX = 500;

    /// Matches what may be a secret in hexadecimal or Base64, or a part of one. An id is shorter.
    private static final Pattern SECRET = Pattern.compile("[A-Za-z0-9+/=]{43,}|\\p{XDigit}{17,}");

    private KeyringProgram() {}

    static Keyring run(KeyringSource.Program source, Duration limit) throws IOException {
        Process process;
        try {
            process = new ProcessBuilder(source.command()).start();
        } catch (IOException e) {
            throw new IOException(source + ": " + e.getMessage(), e);
        }
        try {
            process.getOutputStream().close();
            return await(source, process, limit);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException(source + " was interrupted");
        } finally {
            kill(process);
        }
    }

    private static Keyring await(KeyringSource source, Process process, Duration limit)
            throws IOException, InterruptedException {
        long deadline = System.nanoTime() + limit.toNanos();
        Future<byte[]> output = inBackground(() -> readOutput(process));
        Future<String> errors = inBackground(() -> readErrors(process));
        String problem;
        try {
            byte[] printed = output.get(limit.toNanos(), TimeUnit.NANOSECONDS);
            // The parser refuses too much output, however the program ends.
            if (printed.length > Keyring.BYTES_MAX) {
                return Keyring.parse(source, printed);
            }
            int status =
                    process.onExit()
                            .get(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)
                            .exitValue();
            if (status == 0) {
                return Keyring.parse(source, printed);
            }
            problem = source + " ended with status " + status;
        } catch (TimeoutException e) {
            problem = source + " did not end within " + Durations.format(limit);
        } catch (KeyringException e) {
            problem = String.valueOf(e.getMessage());
        } catch (ExecutionException e) {
            problem = source + " cannot be read: " + e.getCause();
        }
        kill(process);
        String said = said(errors);
        throw new IOException(said.isEmpty() ? problem : Sentences.clause(problem) + said);
    }

    private static byte[] readOutput(Process process) throws IOException {
        try (InputStream in = process.getInputStream()) {
            return in.readNBytes(Keyring.BYTES_MAX + 1);
        }
    }

    /// Returns the beginning of the error output as one line, without what may be secret.
    private static String readErrors(Process process) throws IOException {
        try (InputStream in = process.getErrorStream()) {
            String text = new String(in.readNBytes(ERROR_BYTES_MAX), StandardCharsets.UTF_8);
            in.transferTo(OutputStream.nullOutputStream());
            String shown = SECRET.matcher(text).replaceAll("[hidden]");
            return Ascii.truncate(shown.strip().replaceAll("\\s+", " "), SHOWN_CHARS_MAX, "...");
        }
    }

    private static String said(Future<String> errors) throws InterruptedException {
        try {
            String text = errors.get(ERRORS_WAIT_MS, TimeUnit.MILLISECONDS);
            return text.isEmpty() ? "" : ". Its error output: " + text;
        } catch (ExecutionException | TimeoutException e) {
            return ". Its error output cannot be read.";
        }
    }

    private static <T> Future<T> inBackground(Callable<T> reader) {
        FutureTask<T> task = new FutureTask<>(reader);
        Thread.ofPlatform().name("lattice-keyring-pipe").daemon().start(task);
        return task;
    }

    /// Kills the program if it still runs. Unlike [Process#destroy], this leaves its pipes open.
    private static void kill(Process process) {
        if (process.isAlive()) {
            List<ProcessHandle> children = process.descendants().toList();
            process.toHandle().destroyForcibly();
            children.forEach(ProcessHandle::destroyForcibly);
        }
    }
}
