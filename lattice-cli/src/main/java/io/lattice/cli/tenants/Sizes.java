package io.lattice.cli.tenants;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;

/// Reads a number of bytes as people write it.
final class Sizes implements CommandLine.ITypeConverter<Long> {
    private static final Pattern SIZE =
            Pattern.compile(
                    "(\\d{1,19}(?:\\.\\d{1,9})?) ?(?:([KMGTP])(I?))?B?", Pattern.CASE_INSENSITIVE);

    @Override
    public Long convert(String text) {
        Matcher size = SIZE.matcher(text.strip());
        if (size.matches()) {
            String prefix = size.group(2);
            BigDecimal unit =
                    prefix == null
                            ? BigDecimal.ONE
                            : BigDecimal.valueOf(size.group(3).isEmpty() ? 1000 : 1024)
                                    .pow(1 + "KMGTP".indexOf(prefix.toUpperCase(Locale.ROOT)));
            BigInteger bytes = new BigDecimal(size.group(1)).multiply(unit).toBigInteger();
            if (bytes.bitLength() < Long.SIZE) {
                return bytes.longValue();
            }
        }
        throw new CommandLine.TypeConversionException(
                "expected a size such as 1048576, 500MB or 1GiB, but got \"%s\"".formatted(text));
    }
}
