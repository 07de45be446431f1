package io.lattice.raft.internals;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Gives reflective access to a private field of Ratis whose name and type have been checked.
/// [RatisInternals] lists all such fields.
///
/// @param <T> the type of the field's value
public final class RatisField<T> {
    private final Field field;
    private final Class<T> type;

    private RatisField(Field field, Class<T> type) {
        this.field = field;
        this.type = type;
    }

    /// Resolves a field that is declared with exactly this type and these type arguments.
    ///
    /// @throws IllegalStateException if there is no such field
    static <T> RatisField<T> of(Class<?> owner, String name, Class<T> type, Class<?>... arguments) {
        Field field;
        try {
            field = owner.getDeclaredField(name);
        } catch (NoSuchFieldException e) {
            throw new IllegalStateException(
                    "this version of Ratis has no field %s.%s".formatted(owner.getName(), name), e);
        }
        Type declared = field.getGenericType();
        List<Type> found =
                declared instanceof ParameterizedType generic
                        ? Stream.of(generic.getActualTypeArguments())
                                .map(RatisField::erased)
                                .toList()
                        : List.of();
        if (field.getType() != type || !found.equals(List.of(arguments))) {
            throw new IllegalStateException(
                    "in this version of Ratis, %s.%s is a %s, but Lattice needs a %s%s"
                            .formatted(
                                    owner.getName(),
                                    name,
                                    declared.getTypeName(),
                                    type.getName(),
                                    arguments.length == 0 ? "" : " of " + List.of(arguments)));
        }
        field.setAccessible(true);
        return new RatisField<>(field, type);
    }

    private static Type erased(Type type) {
        return type instanceof ParameterizedType generic ? generic.getRawType() : type;
    }

    public @Nullable T find(Object of) {
        try {
            return type.cast(field.get(of));
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(
                    "internal error: a field of Ratis is not accessible", e);
        }
    }

    /// Returns the value of a field that is never null.
    public T get(Object of) {
        return Objects.requireNonNull(find(of));
    }

    /// Sets the field.
    ///
    /// @throws IllegalStateException if it is final, because the JVM may treat its value as constant
    public void set(Object of, T value) {
        if (Modifier.isFinal(field.getModifiers())) {
            throw new IllegalStateException(
                    "in this version of Ratis, %s is final. Install an unmodified release of Lattice."
                            .formatted(field));
        }
        try {
            field.set(of, value);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(
                    "internal error: a field of Ratis is not accessible", e);
        }
    }
}
