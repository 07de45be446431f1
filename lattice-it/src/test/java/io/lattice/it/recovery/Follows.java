package io.lattice.it.recovery;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;

/// Names the sections of the manual whose command blocks a test runs, as `page.md#Heading`. The test
/// fails if it leaves out one of those blocks.
@Retention(RetentionPolicy.RUNTIME)
@interface Follows {
    String[] value();
}
