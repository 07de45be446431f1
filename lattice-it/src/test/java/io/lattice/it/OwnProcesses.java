package io.lattice.it;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/// Gives a process to each node that a test or a class gets from [Clusters]. A test needs that to kill
/// or pause a node, or to look at one node's log, heap or process. It costs seconds for each start.
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
public @interface OwnProcesses {
    /// The indexes of the nodes that need a process, or none if all do.
    int[] nodes() default {};
}
